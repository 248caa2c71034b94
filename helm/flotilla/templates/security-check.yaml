{{- /* Refuses an upgrade after which a restarted pod could not talk to the others. Creates no resources. */ -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "flotilla.fullname" .) -}}
{{- $now := $.Values.security.mode -}}
{{- range (first .spec.template.spec.containers).env -}}
{{- if and (eq .name "FLOTILLA_SECURITY_MODE") (has (list .value $now) (list (list "none" "enforce") (list "enforce" "none"))) -}}
{{- fail (printf "the nodes have security.mode=%s, and cannot communicate with a node in mode %s: keep that mode, or upgrade with security.mode=observe first" .value $now) -}}
{{- end -}}
{{- end -}}
{{- range .spec.template.spec.volumes -}}
{{- if and (eq .name "secret") (eq (include "flotilla.certificates" $) "auto") -}}
{{- if ne .secret.secretName (include "flotilla.secretName" $) -}}
{{- fail (printf "the nodes use the Secret %s, and a pod would make a new CA: set security.secret or security.certManager as before" .secret.secretName) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
