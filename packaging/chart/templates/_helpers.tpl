{{/* An alias does not count: a release that got another name at an upgrade would start on empty volumes. */}}
{{- define "quorate.name" -}}
{{- $word := .Values.nameOverride | default "quorate" -}}
{{ .Values.fullnameOverride | default (ternary .Release.Name (print .Release.Name "-" $word) (contains $word .Release.Name)) }}
{{- end }}

{{/* Other charts share the global values, and some give these names another type. Such a value is not meant for this chart. */}}
{{- define "quorate.ifString" -}}
{{ if kindIs "string" . }}{{ . }}{{ end }}
{{- end }}

{{- define "quorate.image" -}}
{{- $namesRegistry := regexMatch "^([^/]*[.:][^/]*|localhost)/" .Values.image.repository -}}
{{- if not $namesRegistry }}{{ with include "quorate.ifString" (.Values.global).imageRegistry }}{{ trimSuffix "/" . }}/{{ end }}{{ end -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* Quoted, or empty for the default class. Kubernetes refuses a change, so a global class counts only for a new StatefulSet. */}}
{{- define "quorate.storageClass" -}}
{{- $global := (.Values.global).storageClass | default (.Values.global).defaultStorageClass | include "quorate.ifString" -}}
{{- if .Values.persistence.storageClass -}}
{{ quote .Values.persistence.storageClass }}
{{- else if $global -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "quorate.name" .) -}}
{{ quote (first .spec.volumeClaimTemplates).spec.storageClassName }}
{{- else -}}
{{ ternary "" $global (eq $global "-") | quote }}
{{- end }}
{{- end }}
{{- end }}

{{/* The name of a port's Secret. Empty without TLS. */}}
{{- define "quorate.serverSecret" -}}
{{ ternary (print (include "quorate.name" .) "-server-tls") .Values.tls.serverSecret .Values.tls.certManager }}
{{- end }}

{{- define "quorate.peerSecret" -}}
{{ ternary (print (include "quorate.name" .) "-peer-tls") .Values.tls.peerSecret .Values.tls.certManager }}
{{- end }}

{{/* The URL scheme of a port, given the name of its Secret. */}}
{{- define "quorate.scheme" -}}
{{ if . }}https{{ else }}http{{ end }}
{{- end }}

{{- define "quorate.peerScheme" -}}
{{ if .Values.tls.peerPlaintext }}http{{ else }}{{ include "quorate.peerSecret" . | include "quorate.scheme" }}{{ end }}
{{- end }}

{{/* Empty without backups. */}}
{{- define "quorate.backupLocation" -}}
{{ if .Values.backup.existingClaim }}/backups{{ else }}{{ .Values.backup.url }}{{ end }}
{{- end }}
