{{- $name := .Release.Name }}
{{- $pods := dict "app.kubernetes.io/name" "quorate" "app.kubernetes.io/instance" $name }}
# Names of the pods, for Raft and links. Nodes need each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  {{- include "quorate.metadata" (list . dict) }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ toJson $pods }}
  ports:
    - {name: raft, port: 6671, targetPort: raft}
---
# For clients. Each port serves all protocols; these are the ones that clients of AMQP, MQTT, STOMP and streams expect.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "quorate.metadata" (list . .Values.service) }}
spec:
  type: {{ (.Values.service).type | default "ClusterIP" }}
  {{- with (.Values.service).loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {{ toJson $pods }}
  ports:
    - {name: amqp, port: 5672, targetPort: amqp}
    - {name: mqtt, port: 1883, targetPort: amqp}
    - {name: stream, port: 5552, targetPort: amqp}
    - {name: stomp, port: 61613, targetPort: amqp}
    - {name: web-stomp, port: 15674, targetPort: amqp}
    {{- if .Values.tlsSecret }}
    - {name: amqps, port: 5671, targetPort: amqps}
    - {name: mqtts, port: 8883, targetPort: amqps}
    - {name: streams, port: 5551, targetPort: amqps}
    - {name: stomps, port: 61614, targetPort: amqps}
    {{- end }}
---
# For administration and metrics, also while the cluster is not ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-admin
  {{- include "quorate.metadata" (list . dict) }}
spec:
  publishNotReadyAddresses: true
  selector: {{ toJson $pods }}
  ports:
    - {name: admin, port: 7671, targetPort: admin}
    - {name: api, port: 15672, targetPort: api}
    - {name: http, port: 15692, targetPort: http}
