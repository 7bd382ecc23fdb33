{{- $backup := .Values.backup | default dict }}
{{- if $backup.enabled }}
{{- $name := .Release.Name }}
{{- $login := required "backup.loginSecret: expected a Secret with the username and the password of an administrator" $backup.loginSecret }}
{{- if not (or $backup.volumeClaim (hasPrefix "s3://" ($backup.place | default ""))) }}
{{- fail "backup.place, backup.volumeClaim: a pod's own files end with it: expected a place such as s3://bucket/prod, or a volume" }}
{{- end }}
{{- $place := $backup.place | default (printf "/backup/%s" $name) }}
{{- if not (regexMatch "^(s3://|/backup(/|$))" $place) }}
{{- fail (printf "backup.place: expected s3://bucket/prefix or a directory in /backup, got %s" $place) }}
{{- end }}
{{- /* The services and the disruption budget must not select these pods. */}}
{{- $pods := dict "app.kubernetes.io/name" "quorate-backup" "app.kubernetes.io/instance" $name }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-backup
  {{- include "quorate.metadata" (list . dict) }}
spec:
  schedule: {{ $backup.schedule | default "0 2 * * *" | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        metadata:
          labels: {{ merge dict $pods (.Values.podLabels | default dict) (.Values.labels | default dict) | toJson }}
          {{- with .Values.podAnnotations }}
          annotations: {{ toJson . }}
          {{- end }}
        spec:
          restartPolicy: Never
          {{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" }}
          {{- with index $.Values $field }}
          {{ $field }}: {{ toJson . }}
          {{- end }}
          {{- end }}
          {{- with include "quorate.account" . }}
          serviceAccountName: {{ quote . }}
          {{- end }}
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext: {{- include "quorate.podSecurity" . | nindent 12 }}
          containers:
            - name: backup
              image: {{ .Values.image | quote }}
              command: [/opt/quorate/bin/quorate]
              args: [cluster, backup, {{ quote $place }}, --keep, {{ $backup.keep | default "7d" | quote }}]
              env:
                - name: QUORATE_ADMIN
                  value: {{ $backup.endpoint | default (printf "%s-admin:7671" $name) | quote }}
                - name: QUORATE_USER
                  valueFrom:
                    secretKeyRef: {name: {{ quote $login }}, key: username}
                - name: QUORATE_PASSWORD
                  valueFrom:
                    secretKeyRef: {name: {{ quote $login }}, key: password}
                {{- if .Values.tlsSecret }}
                - name: QUORATE_CA
                  value: {{ ternary "system" "/etc/quorate/ca/ca.crt" (empty $backup.caSecret) }}
                {{- end }}
              {{- with $backup.envSecret }}
              envFrom:
                - secretRef: {name: {{ quote . }}}
              {{- end }}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              {{- with $backup.resources }}
              resources: {{- toYaml . | nindent 16 }}
              {{- end }}
              volumeMounts:
                - {name: tmp, mountPath: /tmp}
                {{- if $backup.volumeClaim }}
                - {name: backup, mountPath: /backup}
                {{- end }}
                {{- if $backup.caSecret }}
                - {name: ca, mountPath: /etc/quorate/ca}
                {{- end }}
          volumes:
            - name: tmp
              emptyDir: {}
            {{- with $backup.volumeClaim }}
            - name: backup
              persistentVolumeClaim: {claimName: {{ quote . }}}
            {{- end }}
            {{- with $backup.caSecret }}
            - name: ca
              secret:
                secretName: {{ quote . }}
                # The Secret may also have the private key of the nodes.
                items: [{key: ca.crt, path: ca.crt}]
            {{- end }}
{{- end }}
