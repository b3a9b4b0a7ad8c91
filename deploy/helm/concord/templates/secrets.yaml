{{- define "concord.new.rootPassword" -}}
password: {{ randAlphaNum 32 | b64enc }}
{{- end }}

{{- define "concord.new.masterKey" -}}
master.key: {{ randBytes 32 | b64enc }}
{{- end }}

{{- define "concord.new.gossip" -}}
gossip.keys: {{ randBytes 32 | b64enc }}
{{- end }}

{{- /* Takes (list NAME HOSTS). The authority's key is discarded, so nobody can issue a second certificate. */}}
{{- define "concord.certificate" -}}
{{- $authority := genCA (printf "%s authority" (first .)) 3650 }}
{{- $certificate := genSignedCert (first .) nil (last .) 3650 $authority -}}
ca.crt: {{ b64enc $authority.Cert }}
tls.crt: {{ b64enc $certificate.Cert }}
tls.key: {{ b64enc $certificate.Key }}
{{- end }}

{{- /* The wildcard covers the members that are added later. */}}
{{- define "concord.new.peerTls" -}}
{{ include "concord.certificate" (list "Concord member" (list (printf "*.%s" (include "concord.domain" .)))) }}
{{- end }}

{{- define "concord.new.tls" -}}
{{- $name := include "concord.name" . }}
{{- $svc := printf ".%s.svc" .Release.Namespace }}
{{- $hosts := prepend .Values.tls.extraNames "localhost" }}
{{- range list "" (print "." .Release.Namespace) $svc (print $svc "." .Values.clusterDomain) }}
  {{- $hosts = concat $hosts (list (print $name .) (print "*." $name "-members" .)) }}
{{- end -}}
{{ include "concord.certificate" (list "Concord server" $hosts) }}
{{- end }}

{{- $needed := dict "rootPassword" true "masterKey" true "peerTls" true "tls" .Values.tls.enabled "gossip" .Values.agent.enabled }}
{{- range $key, $isNeeded := $needed }}
{{- if and $isNeeded (not (get $.Values.secrets $key)) }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "concord.metadata" (list $ (print "-" (kebabcase $key)) "server") | nindent 2 }}
  # The volumes outlive the release, and are useless without their secrets.
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
# 'helm template' generates other data each time. This makes Kubernetes refuse it. Set secrets.{{ $key }} then.
immutable: true
data:
  {{- with (lookup "v1" "Secret" $.Release.Namespace (include "concord.secret" (list $ $key))).data }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  {{- include (print "concord.new." $key) $ | nindent 2 }}
  {{- end }}
{{- end }}
{{- end }}
