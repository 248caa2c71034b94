{{- $name := include "flotilla.fullname" . -}}
{{- $nodes := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $before := lookup "batch/v1" "Job" .Release.Namespace (printf "%s-remove-nodes" $name) -}}
{{- $fewer := and $nodes (gt (int $nodes.spec.replicas) (int .Values.replicas)) -}}
{{- define "flotilla.removeNodes" -}}
{{- $pods := printf "%s-nodes.%s.svc" (include "flotilla.fullname" .) .Release.Namespace -}}
flotilla node remove --above {{ int .Values.replicas }} && exit
# The cluster does not answer. That holds nothing up if there is no pod to delete.
[[ $? = 4 ]] && getent hosts {{ include "flotilla.fullname" . }}-0.{{ $pods }} || exit 1
for pod in $(seq {{ int .Values.replicas }} 99); do
  ! getent hosts {{ include "flotilla.fullname" . }}-$pod.{{ $pods }} || exit 1
done
{{- end -}}
# Helm deletes the pods that are too many at once. So before that their replicas move to other nodes, and they leave the
# cluster. When Helm does not wait for so long, the same command later finds it done. A job that is left over from an
# upgrade that was given up is replaced.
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
