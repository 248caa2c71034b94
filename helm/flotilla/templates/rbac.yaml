{{- if eq (include "flotilla.certificates" .) "auto" }}
{{- if eq (include "flotilla.serviceAccount" .) "default" }}
{{- fail "the service account default, which other pods also use, would be allowed to create Secrets: set serviceAccount.name, or security.secret" }}
{{- end }}
# Kubernetes cannot limit create to one name. This role cannot read or change any Secret.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "flotilla.fullname" . }}
  labels: {{- include "flotilla.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "flotilla.fullname" . }}
  labels: {{- include "flotilla.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "flotilla.fullname" . }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "flotilla.serviceAccount" . }}, namespace: {{ .Release.Namespace | quote }}}
{{- end }}
