{{- $name := .Release.Name }}
{{- $pods := dict "app.kubernetes.io/name" "quorate" "app.kubernetes.io/instance" $name }}
{{- $image := required "image: expected the image of deploy/docker/build in a registry of yours" .Values.image }}
{{- if eq (empty .Values.clusterKey) (empty .Values.clusterKeySecret) }}
{{- fail "clusterKey, clusterKeySecret: expected one of both; 'quorate cluster key cluster.pem' makes a key for --set-file clusterKey=cluster.pem" }}
{{- end }}
{{- if and .Release.IsInstall (le (mul 2 (int .Values.replicas)) (int .Values.founders)) }}
{{- fail (printf "replicas: a new cluster needs a majority of its %v founders: expected founders=%v" .Values.founders .Values.replicas) }}
{{- end }}
{{- if and .Values.restore (ne (int .Values.founders) 1) }}
{{- fail "restore: a backup founds a cluster of one node, which the others join: expected founders=1" }}
{{- end }}
{{- $set := list "node.id" "cluster.name" "cluster.nodes" "cluster.join" "cluster.address" "node.zone" "cluster.key" "cluster.insecure" "data.dir" "bind.host" "amqp.host" "raft.port" "amqp.port" "amqp.tls-port" "admin.port" "http.port" "http.tls" "tls.certificate" "tls.key" "definitions.file" }}
{{- range $setting, $secret := .Values.secretSettings }}
{{- if hasKey ($.Values.settings | default dict) $setting }}
{{- fail (printf "secretSettings: %s is in settings too: expected it in one of both" $setting) }}
{{- end }}
{{- end }}
{{- range $setting := keys (.Values.settings | default dict) (.Values.secretSettings | default dict) }}
{{- if has $setting $set }}
{{- fail (printf "settings: %s is set by the chart: expected another setting" $setting) }}
{{- end }}
{{- end }}
{{- range $setting := append $set "config" }}
{{- range $.Values.extraEnv }}
{{- if eq .name (include "quorate.variable" $setting) }}
{{- fail (printf "extraEnv: %s is set by the chart: expected another variable" .name) }}
{{- end }}
{{- end }}
{{- end }}
{{- $longestWait := sub (int64 (.Values.terminationGracePeriodSeconds | default 604860)) 60 }}
{{- $nodes := list }}
{{- $addresses := list }}
{{- range $pod := until (int .Values.founders) }}
{{- $address := printf "%s-%d.%s-nodes:6671" $name $pod $name }}
{{- $nodes = append $nodes (printf "%d@%s" (add1 $pod) $address) }}
{{- $addresses = append $addresses $address }}
{{- end }}
# One file for each pod: the first ones found the cluster, the others join it. Members ignore these settings.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-nodes
  {{- include "quorate.metadata" (list . dict) }}
data:
  {{- range $pod := until (int .Values.replicas) }}
  {{ $name }}-{{ $pod }}.conf: |
    {{- $lost := has (toString $pod) (toStrings $.Values.lostVolumes) }}
    {{- if and (lt $pod (int $.Values.founders)) (not $lost) }}
    node.id = {{ add1 $pod }}
    cluster.nodes = {{ join "," $nodes }}
    {{- with $.Values.restore }}
    cluster.restore = {{ . }}
    {{- end }}
    {{- else }}
    cluster.join = {{ join "," $addresses }}
    {{- end }}
    {{- if and $.Values.lostNodes (not $lost) }}
    cluster.lost = {{ join "," $.Values.lostNodes }}
    {{- end }}
  {{- end }}
{{- if .Values.clusterKey }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-key
  {{- include "quorate.metadata" (list . dict) }}
stringData:
  cluster.pem: {{ .Values.clusterKey | quote }}
{{- end }}
{{- $account := include "quorate.account" . }}
{{- if (.Values.serviceAccount).create }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote $account }}
  {{- include "quorate.metadata" (list . .Values.serviceAccount) }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "quorate.metadata" (list . dict) }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-nodes
  # A new cluster is ready when all its founders run.
  podManagementPolicy: Parallel
  # A ready pod has caught up. Its clients reconnect before the next pod stops.
  minReadySeconds: 30
  selector:
    matchLabels: {{ toJson $pods }}
  template:
    metadata:
      labels: {{ merge dict $pods (.Values.podLabels | default dict) (.Values.labels | default dict) | toJson }}
      annotations:
        {{- merge dict (.Values.podAnnotations | default dict) (dict "prometheus.io/scrape" "true" "prometheus.io/port" "15692") | toYaml | nindent 8 }}
        {{- with .Values.clusterKey }}
        # A node reads its key at the start.
        quorate/cluster-key: {{ sha256sum . | quote }}
        {{- end }}
    spec:
      {{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- with index $.Values $field }}
      {{ $field }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      {{- with $account }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The last minute is for stop.timeout, and the rest for preStop. A pod that nobody needs stops at once.
      terminationGracePeriodSeconds: {{ add $longestWait 60 }}
      securityContext: {{- include "quorate.podSecurity" . | nindent 8 }}
      topologySpreadConstraints:
        {{- with .Values.topologySpreadConstraints }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {{ toJson $pods }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ toJson $pods }}
        {{- end }}
      containers:
        - name: quorate
          image: {{ $image | quote }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: QUORATE_CONFIG
              value: /etc/quorate/nodes/$(POD_NAME).conf
            - name: QUORATE_CLUSTER_NAME
              value: {{ $name | quote }}
            - name: QUORATE_CLUSTER_ADDRESS
              value: $(POD_NAME).{{ $name }}-nodes:6671
            # Empty before Kubernetes 1.35, which copies this label to pods.
            - name: QUORATE_NODE_ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
            - name: QUORATE_CLUSTER_KEY
              value: /etc/quorate/key/cluster.pem
            - name: QUORATE_BIND_HOST
              value: 0.0.0.0
            - name: QUORATE_DATA_DIR
              value: /var/lib/quorate/data
            {{- if .Values.tlsSecret }}
            - name: QUORATE_TLS_CERTIFICATE
              value: /etc/quorate/tls/tls.crt
            - name: QUORATE_TLS_KEY
              value: /etc/quorate/tls/tls.key
            {{- end }}
            {{- if .Values.definitionsSecret }}
            - name: QUORATE_DEFINITIONS_FILE
              value: /etc/quorate/definitions/definitions.json
            {{- end }}
            {{- /* Kubernetes expands $(NAME) in a value, and reduces $$ to $. */}}
            {{- range $setting, $value := .Values.settings }}
            - name: {{ include "quorate.variable" $setting }}
              value: {{ ternary $value (toJson $value) (kindIs "string" $value) | replace "$" "$$" | quote }}
            {{- end }}
            {{- range $setting, $secret := .Values.secretSettings }}
            - name: {{ include "quorate.variable" $setting }}
              valueFrom:
                secretKeyRef: {{ toJson $secret }}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: amqp, containerPort: 5672}
            - {name: amqps, containerPort: 5671}
            - {name: raft, containerPort: 6671}
            - {name: admin, containerPort: 7671}
            - {name: api, containerPort: {{ get (.Values.settings | default dict) "api.port" | default 15672 }}}
            - {name: http, containerPort: 15692}
          # The node answers during the recovery of its data. A new one may need a minute to join before.
          livenessProbe:
            httpGet:
              path: /health/live
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 9
            # A stuck node must not wait in preStop for its restart.
            terminationGracePeriodSeconds: 60
          # Ready means that the replicas have caught up: updates and evictions wait for that.
          readinessProbe:
            httpGet:
              path: /health/ready?scope=node
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            preStop:
              # An update deletes a pod although one with a lower number is down, and pods can be deleted together.
              # So the pod stays until it has the turn, and no majority needs it. The log of the node says why it waits.
              exec:
                command:
                  - bash
                  - -c
                  - |
                    check() { /opt/quorate/bin/probe get "http://127.0.0.1:15692/health/$1" 2>&1; }
                    {{- if semverCompare "<1.34.0-0" .Capabilities.KubeVersion.Version }}
                    # This Kubernetes ignores minReadySeconds for parallel pods, so the clients of the previous pod get their time here.
                    sleep 30
                    {{- else }}
                    # The services need a moment to send new connections to other nodes.
                    sleep 5
                    {{- end }}
                    in_vain=0
                    while [ "$in_vain" -lt 30 ] && [ "$SECONDS" -lt {{ $longestWait }} ] && [ ! -e /tmp/stop ] && check 'stop?turn=true' | grep -q 'replied with 503'; do
                      # A wait protects nothing if the majority is lost already, or if the release is deleted with its services.
                      if check ready >/dev/null && getent hosts {{ $name }}-nodes >/dev/null; then in_vain=0; else let in_vain+=1; fi
                      sleep 1
                    done
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/quorate}
            - {name: tmp, mountPath: /tmp}
            - {name: nodes, mountPath: /etc/quorate/nodes}
            - {name: key, mountPath: /etc/quorate/key}
            {{- if .Values.tlsSecret }}
            - {name: tls, mountPath: /etc/quorate/tls}
            {{- end }}
            {{- if .Values.definitionsSecret }}
            - {name: definitions, mountPath: /etc/quorate/definitions}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        - name: tmp
          emptyDir: {}
        - name: nodes
          configMap:
            name: {{ $name }}-nodes
        - name: key
          secret:
            secretName: {{ .Values.clusterKeySecret | default (printf "%s-key" $name) }}
            defaultMode: 0440
        {{- if .Values.tlsSecret }}
        - name: tls
          secret:
            secretName: {{ .Values.tlsSecret }}
            defaultMode: 0440
        {{- end }}
        {{- if .Values.definitionsSecret }}
        - name: definitions
          secret:
            secretName: {{ .Values.definitionsSecret }}
            defaultMode: 0440
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        annotations:
          # Kubernetes refuses a change here. Other founders would found a second cluster.
          quorate/founders: {{ .Values.founders | quote }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  {{- include "quorate.metadata" (list . dict) }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ toJson $pods }}
