{{/* What the pods of the members and of the CronJob have in common. */}}

{{- define "quorate.pod" -}}
automountServiceAccountToken: false
# A Service named etcd would set variables that look like flags.
enableServiceLinks: false
{{- $security := .Values.podSecurityContext | default dict }}
{{- /* OpenShift refuses the default group, and Helm 4.2 ignores a null for it in the values.yaml of a parent chart. */}}
{{- if and (.Capabilities.APIVersions.Has "security.openshift.io/v1") (eq (int $security.fsGroup) 65532) (not (hasKey $security "runAsUser")) }}
{{- $security = omit $security "fsGroup" }}
{{- end }}
securityContext: {{- toYaml $security | nindent 2 }}
{{- range $field, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" "serviceAccountName" }}
{{- if $value }}
{{ toYaml (dict $field $value) }}
{{- end }}
{{- end }}
{{- $pullSecrets := .Values.image.pullSecrets | default list }}
{{- $global := (.Values.global).imagePullSecrets }}
{{- range ternary $global list (kindIs "slice" $global) }}
{{- if kindIs "map" . }}{{ $pullSecrets = append $pullSecrets .name }}{{ else }}{{ $pullSecrets = append $pullSecrets . }}{{ end }}
{{- end }}
{{- with uniq $pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "quorate.container" -}}
image: {{ include "quorate.image" . }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
resources: {{- toYaml .Values.resources | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
terminationMessagePolicy: FallbackToLogsOnError
{{- with .Values.backup.credentialsSecret }}
envFrom:
  - secretRef: { name: {{ quote . }} }
{{- end }}
{{- end }}

{{/* The next three continue a list, and may be empty. */}}
{{- define "quorate.env" -}}
{{- with .Values.backup.region }}
- { name: AWS_REGION, value: {{ quote . }} }
{{- end }}
{{- with .Values.backup.endpoint }}
- { name: AWS_ENDPOINT_URL_S3, value: {{ quote . }} }
{{- end }}
{{- if .Values.backup.caSecret }}
- { name: AWS_CA_BUNDLE, value: /etc/quorate/bucket/ca.crt }
{{- end }}
{{- with .Values.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "quorate.volumeMounts" -}}
{{- if .Values.backup.existingClaim }}
- { name: backups, mountPath: /backups }
{{- end }}
{{- if .Values.backup.caSecret }}
- { name: bucket, mountPath: /etc/quorate/bucket, readOnly: true }
{{- end }}
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "quorate.volumes" -}}
{{- with .Values.backup.existingClaim }}
- name: backups
  persistentVolumeClaim: { claimName: {{ quote . }} }
{{- end }}
{{- with .Values.backup.caSecret }}
- name: bucket
  secret: { secretName: {{ quote . }}, items: [{ key: ca.crt, path: ca.crt }] }
{{- end }}
{{- with .Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}
