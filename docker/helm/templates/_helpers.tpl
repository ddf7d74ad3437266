{{/* Templates that take a list get the root context as its first item. */}}

{{- define "sherd.name" -}}
{{- $name := ternary .Release.Name (printf "%s-sherd" .Release.Name) (contains "sherd" .Release.Name) -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" $name) -}}
{{- fail (printf "%s must begin with a letter, and have at most 40 letters, digits or '-'" $name) -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{/* What follows the name of a service in DNS. */}}
{{- define "sherd.domain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "sherd.parity" -}}
{{ splitList "+" .Values.code | last }}
{{- end }}

{{- define "sherd.slots" -}}
{{ add (splitList "+" .Values.code | first) (include "sherd.parity" .) }}
{{- end }}

{{- define "sherd.etcdUrls" -}}
{{- $urls := .Values.etcd.external.urls -}}
{{- $name := include "sherd.name" . -}}
{{- range until (ternary 3 0 (empty $urls)) -}}
{{- $urls = append $urls (printf "https://%s-etcd-%d.%s-etcd.%s:7600" $name . $name (include "sherd.domain" $)) -}}
{{- end -}}
{{- join "," $urls -}}
{{- end }}

{{/* The memory limit in MiB of .Values.server or .Values.etcd. */}}
{{- define "sherd.memoryMib" -}}
{{- $limit := dig "limits" "memory" "" .resources | toString -}}
{{- if not (regexMatch "^[0-9]+(\\.[0-9]+)?[MGT]i?$" $limit) -}}
{{- fail "resources.limits.memory must be a size such as 512Mi or 4Gi" -}}
{{- end -}}
{{- $units := dict "M" 1e6 "G" 1e9 "T" 1e12 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- divf (mulf (regexFind "^[0-9.]+" $limit) (get $units (regexFind "[MGT]i?" $limit))) 1048576 | int -}}
{{- end }}

{{/* Takes the component. These labels never change, because selectors cannot. */}}
{{- define "sherd.labels" -}}
app.kubernetes.io/name: sherd
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* Takes the component and the end of the object's name. */}}
{{- define "sherd.metadata" -}}
name: {{ include "sherd.name" (first .) }}{{ last . }}
namespace: {{ (first .).Release.Namespace | quote }}
labels: {{- include "sherd.labels" (initial .) | nindent 2 }}
{{- end }}

{{/* What all pods have. Takes the component's values. */}}
{{- define "sherd.pod" -}}
# A service named sherd would otherwise set variables that begin with SHERD_.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with (first .).Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
nodeSelector: {{ toJson (last .).nodeSelector }}
tolerations: {{ toJson (last .).tolerations }}
{{- end }}

{{- define "sherd.container" -}}
image: {{ quote .Values.image.name }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Spreads a component that holds data over hosts and zones. */}}
{{- define "sherd.spread" -}}
{{- $values := (first .).Values -}}
{{- $selector := dict "matchLabels" (include "sherd.labels" . | fromYaml) | toJson -}}
{{- if not $values.shareHosts }}
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector: {{ $selector }}
{{- end }}
{{- with $values.zoneLabel }}
topologySpreadConstraints:
  - topologyKey: {{ quote . }}
    maxSkew: 1
    whenUnsatisfiable: ScheduleAnyway
    labelSelector: {{ $selector }}
{{- end }}
{{- end }}

{{/* Takes a component's `storage`. */}}
{{- define "sherd.claim" -}}
metadata: {name: data}
spec:
  accessModes: [ReadWriteOnce]
  {{- with .className }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests: {storage: {{ quote .size }}}
{{- end }}

{{/* Takes a component's `settings`, and makes variables of them. */}}
{{- define "sherd.settings" -}}
{{- range $key, $value := . }}
{{- $name := upper $key | replace "-" "_" }}
{{- if regexMatch "PASSWORD$|SECRET$" $name }}
{{- fail (printf "settings: %s is a secret, which does not belong into values" $key) }}
{{- else if has $name (list "INIT" "KEEPER_LOST" "STORE_LOST" "ACCEPT_OLD_STORE") }}
{{- fail (printf "settings: %s is for one start only; see docs/kubernetes.md" $key) }}
{{- end }}
- name: SHERD_{{ $name }}
  value: {{ ternary $value (toJson $value) (kindIs "string" $value) | toString | replace "$" "$$" | quote }}
{{- end }}
{{- end }}
