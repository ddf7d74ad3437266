{{- if not .Values.etcd.external.urls }}
{{- $name := include "sherd.name" . }}
{{- $labels := include "sherd.labels" (list . "etcd") }}
apiVersion: v1
kind: Service
metadata: {{- include "sherd.metadata" (list . "etcd" "-etcd") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- $labels | nindent 4 }}
  ports:
    - {name: client, port: 7600}
    - {name: peer, port: 7601}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "sherd.metadata" (list . "etcd" "-etcd") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "sherd.metadata" (list . "etcd" "-etcd") | nindent 2 }}
spec:
  replicas: 3
  serviceName: {{ $name }}-etcd
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  volumeClaimTemplates:
    - {{- include "sherd.claim" .Values.etcd.storage | nindent 6 }}
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations: {{ toJson .Values.etcd.podAnnotations }}
    spec:
      {{- include "sherd.pod" (list . .Values.etcd) | nindent 6 }}
      {{- include "sherd.spread" (list . "etcd") | nindent 6 }}
      automountServiceAccountToken: false
      containers:
        - name: etcd
          {{- include "sherd.container" . | nindent 10 }}
          command: [/usr/local/libexec/sherd/kubernetes/etcd.sh, {{ .Values.etcd.initialClusterState }}]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- if dig "limits" "memory" "" .Values.etcd.resources | toString | regexMatch "[MGT]i?$" }}
            - {name: MEMORY_MIB, value: {{ include "sherd.memoryMib" .Values.etcd | quote }}}
            {{- end }}
          ports:
            - {name: client, containerPort: 7600}
            - {name: peer, containerPort: 7601}
            - {name: metrics, containerPort: 7602}
          # /health needs a quorum, which a restart does not bring back. So it is no liveness probe.
          readinessProbe:
            httpGet: {path: /health, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{ toJson .Values.etcd.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/sherd}
            - {name: tmp, mountPath: /tmp}
            - {name: keys, mountPath: /etc/sherd, readOnly: true}
      volumes:
        - {name: tmp, emptyDir: {medium: Memory}}
        - name: keys
          secret:
            secretName: {{ $name }}-keys
            defaultMode: 288 # 0440
            items:
              - {key: etcd-ca.pem, path: etcd-ca.pem}
              {{- range $member := until 3 }}
              {{- range list "yaml" "pem" "key" }}
              - {key: etcd-{{ $member }}.{{ . }}, path: etcd-{{ $member }}.{{ . }}}
              {{- end }}
              {{- end }}
{{- end }}
