{{- if .Values.gateway.replicas }}
{{- $name := include "sherd.name" . }}
{{- $labels := include "sherd.labels" (list . "gateway") }}
{{- $gateway := .Values.gateway }}
apiVersion: v1
kind: Service
metadata: {{- include "sherd.metadata" (list . "gateway" "-gateway") | nindent 2 }}
spec:
  type: {{ $gateway.serviceType }}
  selector: {{- $labels | nindent 4 }}
  ports:
    - {name: redis, port: 6379}
    - {name: memcached, port: 11211}
    - {name: api, port: 8080}
    - {name: s3, port: 9000}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "sherd.metadata" (list . "gateway" "-gateway") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "sherd.metadata" (list . "gateway" "-gateway") | nindent 2 }}
spec:
  replicas: {{ $gateway.replicas }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations: {{ toJson $gateway.podAnnotations }}
    spec:
      {{- include "sherd.pod" (list . $gateway) | nindent 6 }}
      automountServiceAccountToken: false
      containers:
        - name: gateway
          {{- include "sherd.container" . | nindent 10 }}
          command: [/usr/local/libexec/sherd/entrypoint.sh, sherd-gateway]
          env:
            - {name: SHERD_CONF, value: /etc/sherd/sherd.conf}
            - {name: SHERD_REDIS, value: "0.0.0.0:6379"}
            - {name: SHERD_MEMCACHED, value: "0.0.0.0:11211"}
            - {name: SHERD_HTTP, value: "0.0.0.0:8080"}
            - {name: SHERD_S3, value: "0.0.0.0:9000"}
            - {name: SHERD_SEARCH_DIR, value: /var/lib/sherd/search}
            {{- if $gateway.plaintext }}
            - {name: SHERD_SECURITY, value: none}
            {{- else }}
            - {name: SHERD_TLS_CERT_PATH, value: /etc/sherd/tls.crt}
            - {name: SHERD_TLS_KEY_PATH, value: /etc/sherd/tls.key}
            {{- end }}
            {{- include "sherd.settings" $gateway.settings | nindent 12 }}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: memcached, containerPort: 11211}
            - {name: api, containerPort: 8080}
            - {name: s3, containerPort: 9000}
            - {name: metrics, containerPort: 9899}
          livenessProbe:
            httpGet: {path: /health/live, port: metrics}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
          resources: {{ toJson $gateway.resources }}
          volumeMounts:
            - {name: keys, mountPath: /etc/sherd, readOnly: true}
            - {name: search, mountPath: /var/lib/sherd}
      volumes:
        - {name: search, emptyDir: {}} # A new pod builds its search indexes again.
        - name: keys
          projected:
            defaultMode: 288 # 0440
            sources:
              - secret:
                  name: {{ $name }}-keys
                  items:
                    - {key: cluster.conf, path: cluster.conf}
                    - {key: gateway.conf, path: sherd.conf}
                    - {key: gateway.key, path: gateway.key}
              - secret:
                  {{- if $gateway.tlsSecret }}
                  name: {{ quote $gateway.tlsSecret }}
                  items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]
                  {{- else }}
                  name: {{ $name }}-keys
                  items: [{key: gateway-tls.crt, path: tls.crt}, {key: gateway-tls.key, path: tls.key}]
                  {{- end }}
{{- end }}
