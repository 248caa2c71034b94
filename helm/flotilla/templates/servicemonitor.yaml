{{- if .Values.monitoring.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "flotilla.fullname" . }}
  labels:
    {{- include "flotilla.labels" . | nindent 4 }}
    {{- with .Values.monitoring.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    # Selects the headless Service, which lists every node, ready or not.
    matchLabels:
      {{- include "flotilla.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: http
      path: /metrics
      interval: {{ .Values.monitoring.serviceMonitor.interval }}
      {{- if ne .Values.security.mode "none" }}
      {{- if and .Values.security.certManager.issuer (not .Values.security.metricsSecret) }}
      {{- fail "with cert-manager Prometheus needs a token: kubectl create secret generic flotilla-metrics --from-literal=metrics-token=$(openssl rand -hex 32); then --set security.metricsSecret=flotilla-metrics" }}
      {{- end }}
      authorization:
        credentials: {name: {{ default (include "flotilla.secretName" .) .Values.security.metricsSecret | quote }}, key: metrics-token}
      {{- end }}
      relabelings:
        # The alerts assume one job per cluster, and releases in different namespaces may have the same name.
        - {targetLabel: job, replacement: {{ printf "%s/%s" .Release.Namespace (include "flotilla.fullname" .) }}}
{{- end }}
