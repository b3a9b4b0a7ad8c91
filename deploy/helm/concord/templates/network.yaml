{{- $selector := include "concord.selector" (list . "server") -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "concord.metadata" (list . "" "server") | nindent 2 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- $selector | nindent 4 }}
  ports:
    - { name: client, port: 2379 }
    {{- range .Values.service.extraPorts }}
    - {{ toJson . }}
    {{- end }}
---
# Gives each member its own name, even before it is ready, because the members need each other to become ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "concord.metadata" (list . "-members" "server") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- $selector | nindent 4 }}
  ports:
    - { name: client, port: 2379 }
    - { name: peer, port: 2380 }
{{- if .Values.networkPolicy }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "concord.metadata" (list . "" "server") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- $selector | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { port: 2379, protocol: TCP }
        - { port: 2381, protocol: TCP }
        {{- if .Values.agent.enabled }}
        - { port: 7946, protocol: TCP }
        - { port: 7946, protocol: UDP }
        {{- end }}
        {{- range .Values.service.extraPorts }}
        - { port: {{ .targetPort | default .port }}, protocol: {{ .protocol | default "TCP" }} }
        {{- end }}
        {{- range .Values.networkPolicyPorts }}
        - { port: {{ . }}, protocol: TCP }
        {{- end }}
    - from:
        - podSelector:
            matchLabels: {{- $selector | nindent 14 }}
      ports:
        - { port: 2380, protocol: TCP }
{{- end }}
