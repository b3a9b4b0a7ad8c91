{{- /* 'helm upgrade --reuse-values' from an earlier chart has no values for the sync. */}}
{{- if (.Values.sync).enabled }}
{{- $sync := merge (dict "callsKubernetes" true) .Values.sync }}
{{- if not (hasKey $sync "flags") }}
  {{- fail "the defaults of sync are missing; upgrade with --reset-then-reuse-values instead of --reuse-values" }}
{{- end }}
{{- if not $sync.namespaces }}
  {{- fail "sync.namespaces is empty; name the namespaces of your workloads, such as [shop]" }}
{{- end }}
{{- $hasMapping := contains "=" (join " " $sync.namespaces) }}
{{- $name := printf "%s-sync" (include "concord.name" .) }}
{{- $metadata := include "concord.metadata" (list . "-sync" "sync") }}
{{- $selector := include "concord.selector" (list . "sync") }}
{{- $subjects := list (dict "kind" "ServiceAccount" "name" $name "namespace" .Release.Namespace) | toJson -}}
apiVersion: apps/v1
kind: Deployment
metadata: {{- $metadata | nindent 2 }}
spec:
  replicas: {{ $sync.replicas }}
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- $selector | nindent 8 }}
    spec:
      {{- include "concord.pod" (list . $sync) | nindent 6 }}
      serviceAccountName: {{ $name }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- $selector | nindent 14 }}
      containers:
        - {{ include "concord.container" (list . "sync" $sync (printf "{ lease: %s/%s, listen-metrics: ':8081' }" .Release.Namespace $name)) | indent 10 | trim }}
          command:
            - /app/concord
            - sync
            - kubernetes
            {{- range $sync.namespaces }}
            - {{ printf "--namespace=%s" . | quote }}
            {{- end }}
          env:
            {{- if $hasMapping }}
            {{- include "concord.clientEnv" . | nindent 12 }}
            {{- else }}
            - { name: CONCORD_ENDPOINTS, value: {{ include "concord.endpoints" . | quote }} }
            {{- if .Values.tls.enabled }}
            - { name: CONCORD_CACERT, value: /etc/concord/ca.crt }
            {{- end }}
            {{- end }}
          ports:
            - { name: metrics, containerPort: 8081 }
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - { name: files, mountPath: /etc/concord, readOnly: true }
      volumes:
        - name: files
          projected:
            sources:
              {{- if $hasMapping }}
              {{- include "concord.clientFiles" (list . "sync") | nindent 14 }}
              {{- else if .Values.tls.enabled }}
              - secret:
                  name: {{ include "concord.secret" (list . "tls") }}
                  items: [{ key: ca.crt, path: ca.crt }]
              {{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- $metadata | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata | nindent 2 }}
rules:
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create] }
  - { apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [{{ $name }}], verbs: [get, update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects: {{ $subjects }}
{{- range $sync.namespaces }}
{{- $namespace := splitList "=" . | first | quote }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: {{ $name }}-workloads, namespace: {{ $namespace }} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-workloads }
subjects: {{ $subjects }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: {{ $name }}-workloads, namespace: {{ $namespace }} }
rules:
  - { apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [list, watch, patch] }
  - { apiGroups: [batch], resources: [cronjobs], verbs: [list, watch, patch] }
  - { apiGroups: [batch], resources: [jobs], verbs: [list, watch] }
  - { apiGroups: [""], resources: [serviceaccounts], verbs: [list, watch] }
  - { apiGroups: [apps], resources: [replicasets, controllerrevisions], verbs: [list, delete] }
  - { apiGroups: [""], resources: [pods], verbs: [list, watch, delete] }
  - { apiGroups: [""], resources: [secrets], verbs: [list, watch, create, update, delete] }
  - { apiGroups: [""], resources: [events], verbs: [create] }
{{- if not (contains "=" .) }}
  - { apiGroups: [""], resources: [serviceaccounts/token], resourceNames: [concord-reader], verbs: [create] }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: concord-reader, namespace: {{ $namespace }} }
automountServiceAccountToken: false
{{- end }}
{{- end }}
{{- end }}
