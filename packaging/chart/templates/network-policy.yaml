{{- $name := include "quorate.name" . -}}
{{- $policy := .Values.networkPolicy }}
{{- $isDefault := not (kindIs "bool" $policy.enabled) }}
{{- $enabled := $policy.enabled }}
{{- if $isDefault }}{{ $enabled = not (include "quorate.isolatedByOthers" .) }}{{ end }}
{{- if $enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: { app: {{ $name }} }
spec:
  podSelector:
    matchLabels: { app: {{ $name }} }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 2379 }, { port: 2380 }]
      from:
        - podSelector:
            matchLabels: { app: {{ $name }} }
    {{- with $policy.peersFrom }}
    - ports: [{ port: 2380 }]
      from: {{- toYaml . | nindent 8 }}
    {{- end }}
    - ports: [{ port: 2379 }]
      {{- with $policy.clientsFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports: [{ port: 2381 }]
      {{- with $policy.metricsFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if $isDefault }}
    # All other ports stay open, for sidecars and for listeners that more flags add.
    - ports:
        - { port: 1, endPort: 2378 }
        - { port: 2382, endPort: 65535 }
        - { protocol: UDP }
    {{- end }}
{{- end }}
