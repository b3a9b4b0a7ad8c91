{{- define "concord.agentFlags" -}}
name: $(NODE_NAME)
data-dir: /app/data/agent
gossip-listen: "{{ .Values.listenAddress }}:{{ .Values.agent.gossipPort }}"
gossip-advertise: $(POD_IP)
gossip-key-file: /etc/concord/gossip.keys
check-private-targets: {{ toJson .Values.podNetworks }}
{{- end }}

{{- if .Values.agent.enabled }}
{{- $selector := include "concord.selector" (list . "agent") -}}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  {{- include "concord.metadata" (list . "-agent" "agent") | nindent 2 }}
spec:
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- $selector | nindent 8 }}
    spec:
      {{- include "concord.pod" (list . .Values.agent) | nindent 6 }}
      # Callers get the agent's rights, so it listens only on loopback.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      containers:
        - {{ include "concord.container" (list . "agent" .Values.agent (include "concord.agentFlags" .)) | indent 10 | trim }}
          env:
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            {{- include "concord.clientEnv" . | nindent 12 }}
          readinessProbe:
            tcpSocket: { host: 127.0.0.1, port: 2378 }
          volumeMounts:
            - { name: data, mountPath: /app/data }
            - { name: files, mountPath: /etc/concord, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: data, emptyDir: {} }
        - { name: tmp, emptyDir: {} }
        - name: files
          projected:
            sources:
              {{- include "concord.clientFiles" (list . "agent") | nindent 14 }}
              - secret:
                  name: {{ include "concord.secret" (list . "gossip") }}
                  items: [{ key: gossip.keys, path: gossip.keys }]
{{- end }}
