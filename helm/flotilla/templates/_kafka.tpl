{{/* The section kafka of a node's configuration. It does not depend on replicas, so scaling restarts no node. */}}
{{- define "flotilla.kafkaConfig" -}}
port: 9092
single-port: 9094
{{- with .Values.kafka.external.advertised }}
external-port: 9093
external-advertised: {{ . | quote }}
{{- end }}
{{- end -}}

{{/* Replaces {id} and {19091+id} as a node does. Arguments: text, id. */}}
{{- define "flotilla.withId" -}}
{{- $text := replace "{id}" (toString .id) .text -}}
{{- range regexFindAll "\\{[0-9]+\\+id\\}" $text -1 -}}
{{- $text = replace . (toString (add (atoi (regexFind "[0-9]+" .)) $.id)) $text -}}
{{- end -}}
{{- $text -}}
{{- end -}}

{{/* The external address of each node, in the order of their ids, separated by commas. */}}
{{- define "flotilla.kafkaExternal" -}}
{{- $addresses := list -}}
{{- with .Values.kafka.external.advertised -}}
{{- if not $.Values.kafka.enabled -}}
{{- fail "kafka.external.advertised needs kafka.enabled=true" -}}
{{- end -}}
{{- if and (gt (int $.Values.replicas) 1) (not (contains "id}" .)) -}}
{{- fail "kafka.external.advertised gives all nodes the same address: put {id} into its host, or {30091+id} into its port" -}}
{{- end -}}
{{- range $i := until (int $.Values.replicas) -}}
{{- $addresses = append $addresses (include "flotilla.withId" (dict "text" $.Values.kafka.external.advertised "id" (add1 $i))) -}}
{{- end -}}
{{- end -}}
{{- join "," $addresses -}}
{{- end -}}
