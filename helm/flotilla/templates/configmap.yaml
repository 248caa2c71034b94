apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "flotilla.fullname" . }}
  labels: {{- include "flotilla.labels" . | nindent 4 }}
data:
  node.yaml: |
    {{- include "flotilla.config" . | nindent 4 }}
  {{- with .Values.security.userCa }}
  user-ca.pem: {{ . | quote }}
  {{- end }}
