{{- /*
The labels and annotations of an object. The arguments are the chart's context, and a map with the object's own "labels" and "annotations".
"helm upgrade --reuse-values" leaves out the defaults of values that the installed chart lacked, so templates must expect any of those to be missing.
*/}}
{{- define "quorate.metadata" }}
{{- $chart := first . }}
{{- $own := last . | default dict }}
{{- $fixed := dict "app.kubernetes.io/name" "quorate" "app.kubernetes.io/instance" $chart.Release.Name }}
  labels: {{ merge $fixed ($own.labels | default dict) ($chart.Values.labels | default dict) | toJson }}
  {{- with merge dict ($own.annotations | default dict) ($chart.Values.annotations | default dict) }}
  annotations: {{ toJson . }}
  {{- end }}
{{- end }}

{{- /* The environment variable of a setting. */}}
{{- define "quorate.variable" }}QUORATE_{{ . | upper | replace "." "_" | replace "-" "_" }}{{ end }}

{{- /* The name of the pods' account; empty for the default one. */}}
{{- define "quorate.account" }}
{{- (.Values.serviceAccount).name | default (ternary .Release.Name "" (not (empty (.Values.serviceAccount).create))) }}
{{- end }}

{{- define "quorate.podSecurity" -}}
runAsNonRoot: true
{{- if not .Values.platformChoosesUser }}
runAsUser: 10001
runAsGroup: 10001
fsGroup: 10001
{{- end }}
fsGroupChangePolicy: OnRootMismatch
seccompProfile:
  type: RuntimeDefault
{{- end }}
