{{- define "concord.gatewayFlags" -}}
listen-urls: http{{ if .Values.gateway.tlsSecret }}s{{ end }}://{{ .Values.listenAddress }}:8080
listen-admin-url: http://{{ .Values.listenAddress }}:8081
instance-networks: {{ toJson .Values.podNetworks }}
cache-dir: /app/data/gateway
{{- if .Values.gateway.tlsSecret }}
cert-file: /etc/concord/tls.crt
key-file: /etc/concord/tls.key
{{- end }}
{{- end }}

{{- if .Values.gateway.enabled }}
{{- $gateway := .Values.gateway }}
{{- $metadata := include "concord.metadata" (list . "-gateway" "gateway") }}
{{- $selector := include "concord.selector" (list . "gateway") -}}
apiVersion: apps/v1
kind: Deployment
metadata: {{- $metadata | nindent 2 }}
spec:
  replicas: {{ $gateway.replicas }}
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- $selector | nindent 8 }}
    spec:
      {{- include "concord.pod" (list . $gateway) | nindent 6 }}
      containers:
        - {{ include "concord.container" (list . "gateway" $gateway (include "concord.gatewayFlags" .)) | indent 10 | trim }}
          env: {{- include "concord.clientEnv" . | nindent 12 }}
          ports:
            - { name: traffic, containerPort: 8080 }
            - { name: metrics, containerPort: 8081 }
          {{- if semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version }}
          # Requests still arrive until all nodes know that the pod stops.
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
          {{- end }}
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
      volumes:
        - { name: data, emptyDir: {} }
        - { name: tmp, emptyDir: {} }
        - name: files
          projected:
            sources:
              {{- include "concord.clientFiles" (list . "gateway") | nindent 14 }}
              {{- with $gateway.tlsSecret }}
              - secret:
                  name: {{ quote . }}
                  items: [{ key: tls.crt, path: tls.crt }, { key: tls.key, path: tls.key }]
              {{- end }}
---
apiVersion: v1
kind: Service
metadata: {{- $metadata | nindent 2 }}
  annotations: {{ toJson $gateway.service.annotations }}
spec:
  type: {{ $gateway.service.type }}
  selector: {{- $selector | nindent 4 }}
  ports:
    - { name: traffic, port: {{ empty $gateway.tlsSecret | ternary 80 443 }}, targetPort: traffic }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- $metadata | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $selector | nindent 6 }}
{{- end }}
