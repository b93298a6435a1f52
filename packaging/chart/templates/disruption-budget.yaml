{{- $name := include "quorate.name" . -}}
# Nodes are drained one at a time, so the quorum stays.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: { app: {{ $name }} }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: {{ $name }} }
