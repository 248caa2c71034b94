{{/* Where the nodes' certificates come from: none, auto, secret or certManager. */}}
{{- define "flotilla.certificates" -}}
{{- $s := .Values.security -}}
{{- if and $s.metricsSecret (not $s.certManager.issuer) -}}
{{- fail "security.metricsSecret is for security.certManager.issuer only: a cluster file has its own token" -}}
{{- else if eq $s.mode "none" -}}
{{- if or $s.secret $s.certManager.issuer $s.userCa $s.oidc.issuer $s.serviceAccounts -}}
{{- fail "security.mode=none and security.secret, certManager, userCa, oidc or serviceAccounts exclude each other: remove one" -}}
{{- end -}}
none
{{- else if and $s.secret $s.certManager.issuer -}}
{{- fail "security.secret and security.certManager.issuer exclude each other: set one of them" -}}
{{- else if $s.certManager.issuer -}}
certManager
{{- else if $s.secret -}}
secret
{{- else -}}
auto
{{- end -}}
{{- end -}}

{{- define "flotilla.secretName" -}}
{{- $kind := ternary "cluster" "tls" (empty .Values.security.certManager.issuer) -}}
{{- default (printf "%s-%s" (include "flotilla.fullname" .) $kind) .Values.security.secret -}}
{{- end -}}

{{/* The section security of a node's configuration. */}}
{{- define "flotilla.securityConfig" -}}
{{- $s := .Values.security -}}
{{- $name := include "flotilla.fullname" . -}}
{{- $names := list -}}
{{- range $service := ternary (list $name (printf "%s-kafka" $name)) (list $name) .Values.kafka.enabled -}}
{{- $space := printf "%s.%s" $service $.Release.Namespace -}}
{{- $names = concat $names (list $service $space (printf "%s.svc" $space) (printf "%s.svc.cluster.local" $space)) -}}
{{- end -}}
names: {{ concat $names $s.names | toJson }}
{{- if $s.metricsSecret }}
metrics-token-file: /etc/flotilla-metrics/metrics-token
{{- end }}
{{- if $s.userCa }}
user-ca: /etc/flotilla/user-ca.pem
{{- end }}
{{- if $s.serviceAccounts }}
kubernetes-accounts: /var/run/secrets/kubernetes.io/serviceaccount
{{- end }}
{{- if $s.oidc.issuer }}
oidc:
  issuer: {{ $s.oidc.issuer | quote }}
  audience: {{ $s.oidc.audience | quote }}
  {{- with $s.oidc.rolesClaim }}
  roles-claim: {{ . | quote }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* Set as environment variables, because they also give the command line in a pod administrator access. */}}
{{- define "flotilla.security" -}}
{{- $from := include "flotilla.certificates" . -}}
- {name: FLOTILLA_SECURITY_MODE, value: {{ .Values.security.mode }}}
{{- if eq $from "certManager" }}
- {name: FLOTILLA_SECURITY_CERTIFICATE, value: /etc/flotilla-secret/tls.crt}
- {name: FLOTILLA_SECURITY_KEY, value: /etc/flotilla-secret/tls.key}
- {name: FLOTILLA_SECURITY_CA, value: /etc/flotilla-secret/ca.crt}
{{- else if ne $from "none" }}
- {name: FLOTILLA_SECURITY_CLUSTER_FILE, value: /etc/flotilla-secret/cluster.pem}
{{- end }}
{{- end -}}

{{/* Mounted as a folder, because a file mounted by subPath is never updated. */}}
{{- define "flotilla.secretMount" -}}
{{- if ne .Values.security.mode "none" -}}
- {name: secret, mountPath: /etc/flotilla-secret, readOnly: true}
{{- end -}}
{{- end -}}

{{/* Arguments: root, and optional, which says whether the pod starts while the Secret is missing. */}}
{{- define "flotilla.secretVolume" -}}
{{- if ne .root.Values.security.mode "none" -}}
- name: secret
  secret: {secretName: {{ include "flotilla.secretName" .root | quote }}, defaultMode: 0440, optional: {{ .optional }}}
{{- end -}}
{{- end -}}

{{- define "flotilla.accountMount" -}}
- {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
{{- end -}}

{{- define "flotilla.nodeSecurityMounts" -}}
{{ include "flotilla.secretMount" . }}
{{- if .Values.security.metricsSecret }}
- {name: metrics-token, mountPath: /etc/flotilla-metrics, readOnly: true}
{{- end }}
{{- if .Values.security.serviceAccounts }}
{{ include "flotilla.accountMount" . }}
{{- end }}
{{- end -}}

{{- define "flotilla.nodeSecurityVolumes" -}}
{{- $auto := eq (include "flotilla.certificates" .) "auto" -}}
{{ include "flotilla.secretVolume" (dict "root" . "optional" $auto) }}
{{- with .Values.security.metricsSecret }}
- name: metrics-token
  secret: {secretName: {{ . | quote }}, defaultMode: 0440}
{{- end }}
{{- if $auto }}
- name: new-secret
  emptyDir: {medium: Memory, sizeLimit: 16Mi}
{{- end }}
{{- if or $auto .Values.security.serviceAccounts }}
- name: account
  projected:
    sources:
      - serviceAccountToken: {path: token, expirationSeconds: 3600}
      - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
      - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
{{- end }}
{{- end -}}

{{/* Each pod tries to create the Secret with a new cluster file. The first succeeds. The kubelet mounts that one in all pods. */}}
{{- define "flotilla.secretContainers" -}}
{{- if eq (include "flotilla.certificates" .) "auto" -}}
- name: create-secret
  {{- include "flotilla.container" . | nindent 2 }}
  command:
    - bash
    - -ec
    - |
      [[ ! -e /etc/flotilla-secret/cluster.pem ]] || exit 0
      if [[ -e /var/lib/flotilla/secured ]]; then
        echo "error: the Secret {{ include "flotilla.secretName" . }} is gone, and no client would trust a new CA: restore it, or create it as docs/operating/kubernetes.md says" >&2
        exit 1
      fi
      cd "$(mktemp -d)"
      trap 'rm -f cluster.pem' EXIT
      flotilla certs init >/dev/null
      flotilla certs secret {{ include "flotilla.secretName" . }}
  resources: {{- toYaml .Values.resources | nindent 4 }}
  volumeMounts:
    - {name: data, mountPath: /var/lib/flotilla}
    - {name: new-secret, mountPath: /tmp}
    {{- include "flotilla.secretMount" . | nindent 4 }}
    {{- include "flotilla.accountMount" . | nindent 4 }}
# A separate container: the kubelet refreshes volumes when a container exits, and otherwise only about once a minute.
- name: await-secret
  {{- include "flotilla.container" . | nindent 2 }}
  command:
    - bash
    - -ec
    - |
      for second in {1..180}; do
        [[ ! -e /etc/flotilla-secret/cluster.pem ]] || exec touch /var/lib/flotilla/secured
        sleep 1
      done
      echo "error: cluster.pem was not mounted from the Secret {{ include "flotilla.secretName" . }}: check that it has this key" >&2
      exit 1
  resources: {{- toYaml .Values.resources | nindent 4 }}
  volumeMounts:
    - {name: data, mountPath: /var/lib/flotilla}
    {{- include "flotilla.secretMount" . | nindent 4 }}
{{- end -}}
{{- end -}}
