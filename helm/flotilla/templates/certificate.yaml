{{- if eq (include "flotilla.certificates" .) "certManager" }}
{{- $pods := printf "*.%s-nodes.%s.svc" (include "flotilla.fullname" .) .Release.Namespace }}
{{- $names := list "node.flotilla" "localhost" $pods (printf "%s.cluster.local" $pods) }}
{{- $addresses := list "127.0.0.1" }}
{{- $hosts := (include "flotilla.securityConfig" . | fromYaml).names }}
{{- range include "flotilla.kafkaExternal" . | splitList "," | compact }}
{{- $hosts = append $hosts (splitList ":" . | first) }}
{{- end }}
{{- range uniq $hosts }}
{{- if regexMatch "^[0-9.]+$|:" . }}
{{- $addresses = append $addresses . }}
{{- else }}
{{- $names = append $names . }}
{{- end }}
{{- end }}
# One certificate for all nodes. They authenticate each other by the name node.flotilla.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "flotilla.fullname" . }}
  labels: {{- include "flotilla.labels" . | nindent 4 }}
spec:
  secretName: {{ include "flotilla.secretName" . }}
  {{- with .Values.security.certManager }}
  issuerRef: {name: {{ .issuer | quote }}, kind: {{ .kind | quote }}, group: {{ .group | quote }}}
  {{- end }}
  commonName: node.flotilla
  dnsNames: {{- toYaml $names | nindent 4 }}
  ipAddresses: {{- toYaml $addresses | nindent 4 }}
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always}
{{- end }}
