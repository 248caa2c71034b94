{{- $name := include "flotilla.fullname" . }}
{{- $external := .Values.kafka.external }}
{{- if .Values.kafka.enabled }}
# Kafka clients inside Kubernetes connect to it first, and then to the pods' names.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-kafka
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    app.kubernetes.io/component: kafka
spec:
  selector: {{- include "flotilla.selector" . | nindent 4 }}
  ports:
    - {name: kafka, port: 9092, targetPort: kafka}
{{- end }}
{{- range $i, $address := include "flotilla.kafkaExternal" . | splitList "," | compact }}
{{- $port := splitList ":" $address | last | atoi }}
---
# A Kafka client must reach each node under an address of its own.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-kafka-{{ add1 $i }}
  labels:
    {{- include "flotilla.labels" $ | nindent 4 }}
    app.kubernetes.io/component: kafka-external
  {{- with $external.annotations }}
  annotations:
    {{- range $key, $value := . }}
    {{ $key | quote }}: {{ include "flotilla.withId" (dict "text" $value "id" (add1 $i)) | quote }}
    {{- end }}
  {{- end }}
spec:
  type: {{ $external.type }}
  # A node that is not ready may still lead partitions.
  publishNotReadyAddresses: true
  selector:
    {{- include "flotilla.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $i }}
  ports:
    - name: kafka
      port: {{ $port }}
      targetPort: kafka-external
      {{- if eq $external.type "NodePort" }}
      {{- if and (gt (int $.Values.replicas) 1) (not (regexMatch ":.*id" $external.advertised)) }}
      {{- fail "with NodePort, each node needs its own port: end kafka.external.advertised with :{30091+id}" }}
      {{- end }}
      nodePort: {{ $port }}
      {{- end }}
  {{- if and (eq $external.type "LoadBalancer") $external.sourceRanges }}
  loadBalancerSourceRanges: {{- toYaml $external.sourceRanges | nindent 4 }}
  {{- end }}
{{- end }}
