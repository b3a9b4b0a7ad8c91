{{- define "concord.name" -}}
{{ .Release.Name }}{{ if not (contains "concord" .Release.Name) }}-concord{{ end }}
{{- end }}

{{/* The domain under which each member has its name. */}}
{{- define "concord.domain" -}}
{{ include "concord.name" . }}-members.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "concord.scheme" -}}
{{ ternary "https" "http" .Values.tls.enabled }}
{{- end }}

{{/* All members. The Service leads only to ready ones, and without a quorum there are none. */}}
{{- define "concord.endpoints" -}}
{{- range $i := until (int .Values.replicas) -}}
{{ if $i }},{{ end }}{{ include "concord.scheme" $ }}://{{ include "concord.name" $ }}-{{ $i }}.{{ include "concord.domain" $ }}:2379
{{- end }}
{{- end }}

{{/* Takes (list $ KEY), with a key of .Values.secrets. */}}
{{- define "concord.secret" -}}
{{ get (first .).Values.secrets (last .) | default (printf "%s-%s" (include "concord.name" (first .)) (kebabcase (last .))) }}
{{- end }}

{{/* Takes (list $ COMPONENT). */}}
{{- define "concord.selector" -}}
app.kubernetes.io/name: concord
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* Takes (list $ SUFFIX COMPONENT). The labels come last, so that a caller can add some. */}}
{{- define "concord.metadata" -}}
name: {{ include "concord.name" (first .) }}{{ index . 1 }}
namespace: {{ (first .).Release.Namespace | quote }}
labels:
  {{- include "concord.selector" . | nindent 2 }}
  app.kubernetes.io/managed-by: {{ (first .).Release.Service }}
{{- end }}

{{/* What all pods share. Takes (list $ VALUES), with the values of the component. */}}
{{- define "concord.pod" -}}
automountServiceAccountToken: {{ (last .).callsKubernetes | default false }}
# Otherwise Kubernetes sets CONCORD_PORT and others, which look like settings.
enableServiceLinks: false
securityContext: {{ toJson (first .).Values.podSecurityContext }}
nodeSelector: {{ toJson (last .).nodeSelector }}
tolerations: {{ toJson (last .).tolerations }}
{{- with (first .).Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{/* What all containers share. Takes (list $ COMPONENT VALUES FLAGS), with the chart's own flags as YAML. */}}
{{- define "concord.container" -}}
{{- $image := (first .).Values.image -}}
name: {{ index . 1 }}
{{- /* The server's image has the command line. */}}
image: "{{ with $image.registry }}{{ . }}/{{ end }}concord-{{ index . 1 | replace "sync" "server" }}:{{ $image.tag | default (first .).Chart.AppVersion }}"
args:
  {{- range $flag, $value := mergeOverwrite (fromYaml (last .)) (index . 2).flags }}
  {{- /* Helm would print a large number as 1e+09. */}}
  - {{ printf "--%s=%s" $flag (kindIs "float64" $value | ternary (toJson $value) (join "," $value)) | quote }}
  {{- end }}
resources: {{ toJson (index . 2).resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* How the gateway and the agent reach the members. */}}
{{- define "concord.clientEnv" -}}
- { name: CONCORD_ENDPOINTS, value: {{ include "concord.endpoints" . | quote }} }
- { name: CONCORD_TOKEN_FILE, value: /etc/concord/token }
{{- if .Values.tls.enabled }}
- { name: CONCORD_CACERT, value: /etc/concord/ca.crt }
{{- end }}
{{- end }}

{{/* The files of concord.clientEnv. Takes (list $ COMPONENT). */}}
{{- define "concord.clientFiles" -}}
{{- $missing := printf "%s.tokenSecret is missing; name a Secret with the key 'token', from 'concord token create'" (last .) -}}
- secret:
    name: {{ (get (first .).Values (last .)).tokenSecret | required $missing | quote }}
    items: [{ key: token, path: token }]
{{- if (first .).Values.tls.enabled }}
- secret:
    name: {{ include "concord.secret" (list (first .) "tls") }}
    items: [{ key: ca.crt, path: ca.crt }]
{{- end }}
{{- end }}
