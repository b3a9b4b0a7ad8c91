{{- $labels := .Values.monitoring.labels }}
{{- range $component, $suffix := dict "server" "" "gateway" "-gateway" "sync" "-sync" }}
{{- if and $.Values.monitoring.podMonitor (or (eq $component "server") (get $.Values $component | default dict).enabled) }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "concord.metadata" (list $ $suffix $component) | nindent 2 }}
  {{- with $labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "concord.selector" (list $ $component) | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      relabelings:
        - { action: replace, targetLabel: job, replacement: {{ include "concord.name" $ }}{{ $suffix }} }
        # A pod keeps its name, but not its address.
        - { action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
{{- end }}
{{- end }}
{{- if .Values.monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "concord.metadata" (list . "" "server") | nindent 2 }}
  {{- with $labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- $members := printf "job=%q,namespace=%q" (include "concord.name" .) .Release.Namespace }}
  {{- $sync := printf `job="%s-sync",namespace=%q` (include "concord.name" .) .Release.Namespace }}
  {{- .Files.Get "monitoring/alerts.yaml" | replace `job=~".*concord.*"` $members | replace `job="kubernetes-sync"` $sync | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "concord.metadata" (list . "-dashboard" "server") | nindent 2 }}
    grafana_dashboard: "1"
data:
  concord.json: {{ .Files.Get "monitoring/dashboard.json" | toJson }}
{{- end }}
