{{- $name := include "sherd.name" . }}
{{- $domain := include "sherd.domain" . }}
{{- $hosts := list }}
{{- range until (include "sherd.slots" . | int) }}
{{- $hosts = append $hosts (printf "%s-%d.%s.%s" $name . $name $domain) }}
{{- end }}
{{- define "sherd.hook" -}}
{{ include "sherd.metadata" (list (first .) "setup" "-setup") }}
annotations:
  helm.sh/hook: pre-install,pre-upgrade
  helm.sh/hook-weight: {{ last . | quote }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
# The job makes the keys inside the cluster, so that neither values nor Helm's records hold them.
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "sherd.hook" (list . 0) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "sherd.hook" (list . 0) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [secrets, configmaps]
    resourceNames: [{{ $name }}-keys, {{ $name }}-new-cluster]
    verbs: [get]
  - apiGroups: [""]
    resources: [secrets, configmaps]
    verbs: [create]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ $name }}]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "sherd.hook" (list . 1) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-setup}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-setup, namespace: {{ quote .Release.Namespace }}}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "sherd.hook" (list . 2) | nindent 2 }}
spec:
  backoffLimit: 3
  podFailurePolicy:
    rules:
      - action: FailJob
        onExitCodes: {operator: In, values: [2]}
  template:
    metadata:
      labels: {{- include "sherd.labels" (list . "setup") | nindent 8 }}
    spec:
      {{- include "sherd.pod" (list . .Values.server) | nindent 6 }}
      serviceAccountName: {{ $name }}-setup
      restartPolicy: Never
      containers:
        - name: setup
          {{- include "sherd.container" . | nindent 10 }}
          command:
            - /usr/local/libexec/sherd/kubernetes/setup.sh
            - --name={{ printf "%s.%s" $name .Release.Namespace | trunc 63 }}
            - --code={{ .Values.code }}
            - --hosts={{ join "," $hosts }}
            - {{ printf "--etcd-urls=%s" (include "sherd.etcdUrls" .) | quote }}
            {{- if not .Values.etcd.external.urls }}
            - --etcd
            {{- end }}
          env:
            - {name: NAME, value: {{ $name }}}
            - {name: REPLICAS, value: {{ quote .Values.replicas }}}
            - {name: IS_UPGRADE, value: {{ quote .Release.IsUpgrade }}}
            - {name: REPLACE_KEYS, value: {{ quote .Values.replaceKeys }}}
            - name: FIXED
              value: code {{ .Values.code }}, {{ $domain }}, {{ ternary "own" "external" (empty .Values.etcd.external.urls) }} etcd
            - name: LABELS
              value: {{ include "sherd.labels" (list . "setup") | fromYaml | toJson | quote }}
            - name: SELECTOR
              value: app.kubernetes.io/name=sherd,app.kubernetes.io/instance={{ .Release.Name }}
            - name: GATEWAY_NAMES
              {{- $short := printf "%s-gateway.%s" $name .Release.Namespace }}
              value: DNS:{{ $name }}-gateway,DNS:{{ $short }},DNS:{{ $short }}.svc,DNS:{{ $name }}-gateway.{{ $domain }},DNS:localhost
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {medium: Memory}}
