{{- define "quorate.name" -}}
{{ .Values.fullnameOverride | default (ternary .Release.Name (print .Release.Name "-quorate") (contains "quorate" .Release.Name)) }}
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

{{/* Empty without backups. */}}
{{- define "quorate.backupLocation" -}}
{{ if .Values.backup.existingClaim }}/backups{{ else }}{{ .Values.backup.url }}{{ end }}
{{- end }}
