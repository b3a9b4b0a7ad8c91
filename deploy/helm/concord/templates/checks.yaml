{{- /* Refuses the values that values.schema.json cannot. */}}
{{- $name := include "concord.name" . }}
{{- if gt (len $name) 52 }}
  {{- fail (printf "%s is too long for a StatefulSet; choose a shorter release name" $name) }}
{{- end }}

{{- range $key, $place := dict "backup.to" .Values.backup.to "recovery.restoreFrom" .Values.recovery.restoreFrom }}
  {{- if and $place (not (hasPrefix "s3://" $place)) (not (and $.Values.backup.claim (regexMatch "^/backups(/|$)" $place))) }}
    {{- fail (printf "%s is '%s'; write s3://BUCKET/…, or /backups/… together with backup.claim" $key $place) }}
  {{- end }}
{{- end }}

{{- with .Values.recovery.forceNewCluster }}
  {{- if not (regexMatch (printf "^%s-[0-%d]$" $name (sub $.Values.replicas 1)) .) }}
    {{- fail (printf "recovery.forceNewCluster is '%s'; name the pod that has the data, such as %s-0" . $name) }}
  {{- end }}
{{- end }}
{{- if hasKey .Values.flags "force-new-cluster" }}
  {{- fail "flags.force-new-cluster would make a cluster of each member; use recovery.forceNewCluster" }}
{{- end }}

{{- if and .Values.monitoring.alerts (not .Values.monitoring.podMonitor) }}
  {{- fail "monitoring.alerts would never fire; set monitoring.podMonitor too" }}
{{- end }}

{{- /* A removed member stops, so one that is ready still has its vote. */}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $ready := dig "status" "readyReplicas" 0 $set | int }}
{{- if gt $ready (int .Values.replicas) }}
  {{- fail (printf "replicas is %v, but %d members are ready; first run 'concord cluster remove' for %s-%v and higher" .Values.replicas $ready $name .Values.replicas) }}
{{- end }}

{{- /* Empty members ask only those on their list before they found a cluster. */}}
{{- $isLowered := gt (dig "spec" "replicas" 7 $set | int) (int .Values.replicas) }}
{{- if and $isLowered (eq $ready 0) (not .Values.recovery.forceNewCluster) }}
  {{- range untilStep (int .Values.replicas) 7 1 }}
    {{- with lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $name .) }}
      {{- fail (printf "no member is ready, and %s may have the cluster's data; keep the former replicas, or delete that claim" .metadata.name) }}
    {{- end }}
  {{- end }}
{{- end }}
