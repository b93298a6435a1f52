{{- $name := include "quorate.name" . }}
{{- $labels := merge (dict) .Values.monitoring.labels (dict "app" $name) }}
{{- if .Values.monitoring.serviceMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  jobLabel: app
  selector:
    matchLabels: { app: {{ $name }} }
  endpoints:
    # Only the headless Service has this port.
    - port: metrics
      relabelings:
        # A pod keeps its name, but not its address.
        - { action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance }
{{- end }}
{{- if .Values.monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  {{- $selector := printf "job=%q,namespace=%q" $name .Release.Namespace }}
  {{- .Files.Get "alerts.yml" | replace "job=\"quorate\"" $selector | replace " by (" " by (namespace, " | fromYaml | toYaml | nindent 2 }}
{{- end }}
