{{- define "concord.serverFlags" -}}
name: $(POD_NAME)
config-file: /etc/concord/$(POD_NAME).yaml
data-dir: /app/data/server
initial-cluster-state: auto
initial-root-password-file: /etc/concord/root-password
secrets-key-file: /etc/concord/master.key
listen-client-urls: {{ include "concord.scheme" . }}://{{ .Values.listenAddress }}:2379
advertise-client-urls: {{ include "concord.scheme" . }}://$(POD_NAME).{{ include "concord.domain" . }}:2379
listen-metrics-urls: http://{{ .Values.listenAddress }}:2381
listen-peer-urls: https://{{ .Values.listenAddress }}:2380
peer-cert-file: /etc/concord/peer.crt
peer-key-file: /etc/concord/peer.key
peer-trusted-ca-file: /etc/concord/peer-ca.crt
# A shared authority also issues certificates to others.
peer-cert-allowed-hostname: $(POD_NAME).{{ include "concord.domain" . }}
check-private-targets: {{ toJson .Values.podNetworks }}
{{- if .Values.tls.enabled }}
cert-file: /etc/concord/tls.crt
key-file: /etc/concord/tls.key
{{- end }}
{{- if .Values.backup.to }}
backup-to: {{ quote .Values.backup.to }}
backup-interval: {{ quote .Values.backup.interval }}
backup-keep: {{ .Values.backup.keep }}
{{- end }}
{{- if .Values.agent.enabled }}
gossip-listen: "{{ .Values.listenAddress }}:7946"
gossip-advertise: $(POD_IP)
gossip-key-file: /etc/concord/gossip.keys
{{- end }}
{{- end }}

{{- $name := include "concord.name" . }}
{{- $selector := include "concord.selector" (list . "server") }}
{{- $pods := list }}
{{- range until (int .Values.replicas) }}
  {{- $pods = append $pods (printf "%s-%d" $name .) }}
{{- end -}}
# The settings that count only at a start. They are not in the pod template, so that changing them restarts nobody, and
# a pod of an older revision still gets the present list. A pod that 'kubectl scale' adds has no file and does not start.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "concord.metadata" (list . "" "server") | nindent 2 }}
data:
  {{- range $pods }}
  {{ . }}.yaml: |
    initial-cluster:
      {{- range $pods }}
      - {{ . }}=https://{{ . }}.{{ include "concord.domain" $ }}:2380
      {{- end }}
    {{- with $.Values.recovery.restoreFrom }}
    restore-from: {{ quote . }}
    {{- end }}
    {{- if eq . $.Values.recovery.forceNewCluster }}
    force-new-cluster: true
    {{- end }}
  {{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "concord.metadata" (list . "" "server") | nindent 2 }}
spec:
  serviceName: {{ $name }}-members
  replicas: {{ .Values.replicas }}
  # The first member alone would never be ready.
  podManagementPolicy: Parallel
  # Clients and members may cache the old address of a restarted pod for so long.
  minReadySeconds: 30
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- $selector | nindent 8 }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      {{- include "concord.pod" (list . .Values) | nindent 6 }}
      priorityClassName: {{ quote .Values.priorityClassName }}
      serviceAccountName: {{ quote .Values.serviceAccountName }}
      affinity:
        podAntiAffinity:
          {{- if .Values.oneMemberPerNode }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- $selector | nindent 18 }}
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: {{- $selector | nindent 20 }}
      containers:
        - {{ include "concord.container" (list . "server" .Values (include "concord.serverFlags" .)) | indent 10 | trim }}
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          {{- with .Values.backup.envSecret }}
          envFrom:
            - secretRef: { name: {{ quote . }} }
          {{- end }}
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
            - { name: metrics, containerPort: 2381 }
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 2
            timeoutSeconds: 2
            # An hour. The port opens after a restore, and after the wait for the others.
            failureThreshold: 1800
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - { name: data, mountPath: /app/data }
            - { name: files, mountPath: /etc/concord, readOnly: true }
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.backup.claim }}
            - { name: backups, mountPath: /backups }
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: files
          projected:
            sources:
              - configMap: { name: {{ $name }} }
              - secret:
                  name: {{ include "concord.secret" (list . "rootPassword") }}
                  items: [{ key: password, path: root-password }]
              - secret:
                  name: {{ include "concord.secret" (list . "masterKey") }}
                  items: [{ key: master.key, path: master.key }]
              - secret:
                  name: {{ include "concord.secret" (list . "peerTls") }}
                  items:
                    - { key: tls.crt, path: peer.crt }
                    - { key: tls.key, path: peer.key }
                    - { key: ca.crt, path: peer-ca.crt }
              {{- if .Values.tls.enabled }}
              - secret:
                  name: {{ include "concord.secret" (list . "tls") }}
                  items: [{ key: tls.crt, path: tls.crt }, { key: tls.key, path: tls.key }]
              {{- end }}
              {{- if .Values.agent.enabled }}
              - secret:
                  name: {{ include "concord.secret" (list . "gossip") }}
                  items: [{ key: gossip.keys, path: gossip.keys }]
              {{- end }}
        {{- with .Values.backup.claim }}
        - { name: backups, persistentVolumeClaim: { claimName: {{ quote . }} } }
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ quote .Values.storage.size }} } }
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "concord.metadata" (list . "" "server") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $selector | nindent 6 }}
