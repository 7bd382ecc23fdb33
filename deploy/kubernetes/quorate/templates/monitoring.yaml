{{- $name := .Release.Name }}
{{- if (.Values.serviceMonitor).enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  {{- include "quorate.metadata" (list . .Values.serviceMonitor) }}
spec:
  selector:
    matchLabels: {{ dict "app.kubernetes.io/name" "quorate" "app.kubernetes.io/instance" $name | toJson }}
  endpoints:
    # Only the service for administration has this port.
    - port: http
      {{- with .Values.serviceMonitor.interval }}
      interval: {{ . }}
      {{- end }}
      {{- with .Values.serviceMonitor.loginSecret }}
      basicAuth:
        username: {name: {{ quote . }}, key: username}
        password: {name: {{ quote . }}, key: password}
      {{- end }}
      relabelings:
        # The alerts need one job for each cluster, and an instance that outlasts a pod's address.
        - {action: replace, targetLabel: job, replacement: "{{ .Release.Namespace }}/{{ $name }}"}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- if (.Values.prometheusRule).enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  {{- include "quorate.metadata" (list . .Values.prometheusRule) }}
spec: {{- .Files.Get "alerts.yaml" | nindent 2 }}
{{- end }}
