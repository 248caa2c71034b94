{{- $name := include "flotilla.fullname" . -}}
{{- $nodes := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $before := lookup "batch/v1" "Job" .Release.Namespace (printf "%s-remove-nodes" $name) -}}
{{- $fewer := and $nodes (gt (int $nodes.spec.replicas) (int .Values.replicas)) -}}
{{- define "flotilla.removeNodes" -}}
{{- $pods := printf "%s-nodes.%s.svc" (include "flotilla.fullname" .) .Release.Namespace -}}
flotilla node remove --above {{ int .Values.replicas }} && exit
# Exit code 4: the cluster does not answer. The upgrade may still continue if there is no pod to delete.
[[ $? = 4 ]] && getent hosts {{ include "flotilla.fullname" . }}-0.{{ $pods }} || exit 1
for pod in $(seq {{ int .Values.replicas }} 99); do
  ! getent hosts {{ include "flotilla.fullname" . }}-$pod.{{ $pods }} || exit 1
done
{{- end -}}
# On scale-down, the surplus pods are deleted at once. So this job first moves their replicas to other nodes and removes
# them from the cluster. If Helm times out, the job continues, and the same Helm command can be repeated later.
# A job left over from an abandoned upgrade is replaced.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-remove-nodes
  labels: {{- include "flotilla.toolLabels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ ternary "pre-upgrade,pre-rollback" "pre-rollback" (not (not (or $fewer $before))) }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- $command := list "bash" "-c" (include "flotilla.removeNodes" .) }}
spec:
  backoffLimit: 2
  template:
    metadata:
      labels: {{- include "flotilla.toolLabels" . | nindent 8 }}
    spec: {{- include "flotilla.tool" (dict "root" . "name" "remove-nodes" "command" $command "seconds" 86400) | nindent 6 }}
