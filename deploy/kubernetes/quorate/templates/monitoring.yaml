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
{{- /* Only this release is known to want backups, and only its ServiceMonitor tells its job. */}}
{{- if and (.Values.prometheusRule).enabled (.Values.serviceMonitor).enabled (.Values.backup).enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}-backup
  {{- include "quorate.metadata" (list . .Values.prometheusRule) }}
spec:
  groups:
    - name: quorate-backup
      rules:
        - alert: QuorateNoBackup
          expr: max by (job) (quorate_backup_age_seconds{job="{{ .Release.Namespace }}/{{ $name }}"}) == -1
          for: 36h
          labels: {severity: warning}
          annotations:
            summary: "{{ .Release.Namespace }}/{{ $name }}: there is still no backup after 36 hours."
            description: The nightly "quorate cluster backup" has never worked. Read the log of the CronJob {{ $name }}-backup.
{{- end }}
