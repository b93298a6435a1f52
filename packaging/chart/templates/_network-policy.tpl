{{/*
Not empty if policies of others limit who reaches the members, and this release has none yet. Policies add up, so that of the chart would
open the client port again. A release keeps the policy that it has, because its members may depend on it.
*/}}
{{- define "quorate.isolatedByOthers" -}}
{{- $name := include "quorate.name" . }}
{{- $labels := merge (dict "app" $name) .Values.podLabels }}
{{- $own := false }}
{{- $others := false }}
{{- range (lookup "networking.k8s.io/v1" "NetworkPolicy" .Release.Namespace "").items }}
{{- if and (eq .metadata.name $name) (eq (dig "annotations" "meta.helm.sh/release-name" "" .metadata) $.Release.Name) }}
{{- $own = true }}
{{- else if and (has "Ingress" .spec.policyTypes) (not (include "quorate.misses" (list .spec.podSelector $labels))) }}
{{- $others = true }}
{{- end }}
{{- end }}
{{- if and $others (not $own) }}true{{ end }}
{{- end }}

{{/* Given a label selector and labels. Empty if it selects them. */}}
{{- define "quorate.misses" -}}
{{- $selector := first . | default dict }}
{{- $labels := last . }}
{{- range $key, $value := $selector.matchLabels }}
{{- if not (and (hasKey $labels $key) (eq (get $labels $key) $value)) }}true{{ end }}
{{- end }}
{{- range $selector.matchExpressions }}
{{- $found := and (hasKey $labels .key) (or (not .values) (has (get $labels .key) (.values | default list))) }}
{{- if ne $found (has .operator (list "In" "Exists")) }}true{{ end }}
{{- end }}
{{- end }}
