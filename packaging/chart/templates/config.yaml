{{- $name := include "quorate.name" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: { app: {{ $name }} }
data:
  # The number of members. It changes together with the replicas of the StatefulSet.
  size: {{ .Values.replicas | default "" | quote }}
  {{- with .Values.backup.recipients }}
  recipients: {{ join "\n" . | quote }}
  {{- end }}
