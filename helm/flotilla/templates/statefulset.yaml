apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "flotilla.fullname" . }}
  labels: {{- include "flotilla.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "flotilla.fullname" . }}-nodes
  replicas: {{ .Values.replicas }}
  # All at once: a majority must be up before any of them is ready.
  podManagementPolicy: Parallel
  updateStrategy: {type: {{ .Values.updateStrategy }}}
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: {{ ternary "Retain" "Delete" .Values.storage.retainOnDelete }}
    whenScaled: Retain
  selector:
    matchLabels: {{- include "flotilla.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "flotilla.labels" . | nindent 8 }}
        {{- with .Values.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/config: {{ include "flotilla.config" . | sha256sum }}
        {{- with .Values.pod.annotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "flotilla.serviceAccount" . }}
      automountServiceAccountToken: false
      # Service links set environment variables. That of a Service named flotilla-http would be read as http.port.
      enableServiceLinks: false
      # The grace period includes the wait before SIGTERM.
      terminationGracePeriodSeconds: {{ add .Values.stop.waitSeconds .Values.stop.killAfterSeconds }}
      {{- with .Values.pod.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext: {{- include "flotilla.podSecurity" . | nindent 8 }}
      {{- with .Values.pod.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.pod.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      affinity:
        {{- if .Values.pod.affinity }}
        {{- toYaml .Values.pod.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "flotilla.selector" . | nindent 20 }}
        {{- end }}
      topologySpreadConstraints:
        {{- if .Values.pod.topologySpreadConstraints }}
        {{- toYaml .Values.pod.topologySpreadConstraints | nindent 8 }}
        {{- else }}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "flotilla.selector" . | nindent 14 }}
        {{- end }}
      initContainers:
        {{- include "flotilla.secretContainers" . | nindent 8 }}
        # Rejects an invalid configuration, with its key and line, before any data is touched. It has the same resources
        # as the node. So the pod requests no more, and the memory plan that it prints is the node's.
        - name: check
          {{- include "flotilla.container" . | nindent 10 }}
          args: [node, --check]
          env: {{- include "flotilla.env" . | nindent 12 }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/flotilla}
            - {name: config, mountPath: /etc/flotilla, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- include "flotilla.nodeSecurityMounts" . | nindent 12 }}
            {{- with .Values.extra.mounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- if .Values.storage.manualStart }}
        - name: wait
          {{- include "flotilla.container" . | nindent 10 }}
          command: [bash, -c, 'trap "exit 1" TERM; echo "to start this node: touch $0"; until [ -e "$0" ]; do sleep 1; done']
          args: [/tmp/start]
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/flotilla}
            - {name: tmp, mountPath: /tmp}
        {{- end }}
      containers:
        - name: flotilla
          {{- include "flotilla.container" . | nindent 10 }}
          args: [node]
          env: {{- include "flotilla.env" . | nindent 12 }}
            {{- if .Values.backup.secret }}
            {{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
            - name: {{ . }}
              valueFrom: {secretKeyRef: {name: {{ $.Values.backup.secret | quote }}, key: {{ . }}}}
            {{- end }}
            {{- end }}
          ports:
            - {name: grpc, containerPort: 9095}
            - {name: http, containerPort: 9096}
            - {name: raft, containerPort: 9097}
            - {name: console, containerPort: 9098}
            {{- if .Values.kafka.enabled }}
            - {name: kafka, containerPort: 9092}
            - {name: kafka-single, containerPort: 9094}
            {{- end }}
            {{- if .Values.kafka.external.advertised }}
            - {name: kafka-external, containerPort: 9093}
            {{- end }}
          # Checks only this process. A node that replays its logs or waits for a majority must not be killed.
          # httpGet is not used, because it fails while other clients hold all connections of the port.
          startupProbe:
            exec: {command: [env, FLOTILLA_HTTP_PORT=9096, /opt/flotilla/health, live]}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: {{ mul .Values.probes.startupMinutes 12 }}
          livenessProbe:
            exec: {command: [env, FLOTILLA_HTTP_PORT=9096, /opt/flotilla/health, live]}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Ready when this node serves requests and has caught up once. Only then may the next node restart.
          readinessProbe:
            httpGet: {path: /ready, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          lifecycle:
            preStop:
              # Waits until Services stop routing to this pod, before the node begins to shut down.
              exec: {command: [sleep, {{ .Values.stop.waitSeconds | quote }}]}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/flotilla}
            - {name: config, mountPath: /etc/flotilla, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- include "flotilla.nodeSecurityMounts" . | nindent 12 }}
            {{- with .Values.extra.mounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ include "flotilla.fullname" . }}
        - name: tmp
          emptyDir: {sizeLimit: 256Mi}
        {{- include "flotilla.nodeSecurityVolumes" . | nindent 8 }}
        {{- with .Values.extra.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
