{{- $name := include "sherd.name" . }}
{{- $labels := include "sherd.labels" (list . "server") }}
{{- $memoryMib := include "sherd.memoryMib" .Values.server }}
{{- $external := .Values.etcd.external }}
{{- if lt (int .Values.replicas) (include "sherd.slots" . | int) }}
{{- fail (printf "the code %s needs at least %s replicas" .Values.code (include "sherd.slots" .)) }}
{{- end }}
apiVersion: v1
kind: Service
metadata: {{- include "sherd.metadata" (list . "server" "") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # Servers need each other to become ready.
  selector: {{- $labels | nindent 4 }}
  ports:
    - {name: node, port: 7500}
    - {name: keeper, port: 7599}
    - {name: metrics, port: 9898}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "sherd.metadata" (list . "server" "") | nindent 2 }}
spec:
  {{- if kindIs "invalid" .Values.maxUnavailable }}
  # The others then take writes, and can still lose a node.
  maxUnavailable: {{ div (include "sherd.parity" .) 2 }}
  {{- else }}
  maxUnavailable: {{ .Values.maxUnavailable }}
  {{- end }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "sherd.metadata" (list . "server" "") | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  volumeClaimTemplates:
    - {{- include "sherd.claim" .Values.server.storage | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations: {{ toJson .Values.server.podAnnotations }}
    spec:
      {{- include "sherd.pod" (list . .Values.server) | nindent 6 }}
      {{- include "sherd.spread" (list . "server") | nindent 6 }}
      serviceAccountName: {{ $name }}
      terminationGracePeriodSeconds: {{ .Values.server.gracePeriodSeconds | default (max 120 (add 30 (div (mul $memoryMib 20) 1024))) }}
      initContainers:
        - name: prepare
          {{- include "sherd.container" . | nindent 10 }}
          command: [/usr/local/libexec/sherd/kubernetes/prepare.sh]
          env:
            - {name: NAME, value: {{ $name }}}
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: HOST, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: ZONE_LABEL, value: {{ quote .Values.zoneLabel }}}
          resources: {{ toJson .Values.server.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/sherd}
            - {name: tmp, mountPath: /tmp}
            - {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      containers:
        - name: server
          {{- include "sherd.container" . | nindent 10 }}
          command: [/usr/local/libexec/sherd/kubernetes/server.sh]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: DOMAIN, value: {{ $name }}.{{ include "sherd.domain" . }}}
            - {name: MEMORY_MIB, value: {{ quote $memoryMib }}}
            - {name: SHERD_CONFIG, value: /etc/sherd/cluster.conf}
            - {name: SHERD_CONF, value: /etc/sherd/cluster.conf} # for `sherd`
            - {name: SHERD_CREDENTIAL, value: /etc/sherd/node.key}
            - {name: SHERD_STATE_DIR, value: /var/lib/sherd/node}
            - {name: SHERD_ETCD, value: {{ include "sherd.etcdUrls" . | quote }}}
            {{- if or (not $external.urls) $external.caSecret }}
            - {name: SHERD_ETCD_CA_PATH, value: /etc/sherd/etcd-ca.pem}
            {{- end }}
            {{- if or (not $external.urls) $external.clientSecret }}
            - {name: SHERD_ETCD_CERT_PATH, value: /etc/sherd/etcd-client.pem}
            - {name: SHERD_ETCD_KEY_PATH, value: /etc/sherd/etcd-client.key}
            {{- end }}
            {{- with $external.userSecret }}
            - {name: SHERD_ETCD_USER, valueFrom: {secretKeyRef: {name: {{ quote . }}, key: username}}}
            - {name: SHERD_ETCD_PASSWORD, valueFrom: {secretKeyRef: {name: {{ quote . }}, key: password}}}
            {{- end }}
            {{- include "sherd.settings" .Values.server.settings | nindent 12 }}
          ports:
            - {name: node, containerPort: 7500}
            - {name: keeper, containerPort: 7599}
            - {name: metrics, containerPort: 9898}
          # /health/live answers while the store is still being opened, so there is no startup probe.
          livenessProbe:
            httpGet: {path: /health/live, port: metrics}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
          resources: {{ toJson .Values.server.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/sherd}
            - {name: tmp, mountPath: /tmp}
            - {name: keys, mountPath: /etc/sherd, readOnly: true}
      volumes:
        - {name: tmp, emptyDir: {medium: Memory}}
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 600}
              - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
              - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
        - name: keys
          projected:
            defaultMode: 288 # 0440
            sources:
              - secret:
                  name: {{ $name }}-keys
                  items:
                    - {key: cluster.conf, path: cluster.conf}
                    - {key: node.key, path: node.key}
                    {{- if not $external.urls }}
                    - {key: etcd-ca.pem, path: etcd-ca.pem}
                    - {key: etcd-client.pem, path: etcd-client.pem}
                    - {key: etcd-client.key, path: etcd-client.key}
                    {{- end }}
              {{- with and $external.urls $external.caSecret }}
              - secret: {name: {{ quote . }}, items: [{key: ca.crt, path: etcd-ca.pem}]}
              {{- end }}
              {{- with and $external.urls $external.clientSecret }}
              - secret:
                  name: {{ quote . }}
                  items: [{key: tls.crt, path: etcd-client.pem}, {key: tls.key, path: etcd-client.key}]
              {{- end }}
