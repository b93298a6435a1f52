{{- /* Refuses what the schema cannot express, or cannot explain. Renders nothing. */}}
{{- $name := include "quorate.name" . }}
{{- $replicas := int .Values.replicas }}
{{- $initial := int .Values.initialMembers }}
{{- $tls := .Values.tls }}
{{- $backup := .Values.backup }}

{{- if not .Values.image.repository }}
{{- fail "set image.repository to where you have pushed the image" }}
{{- end }}
{{- /* The name of a CronJob has at most 52 characters, and ours ends with "-verify". */}}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,43}[a-z0-9])?$" $name) }}
{{- fail (printf "the name %q must start with a letter, and have at most 45 lower-case letters, digits and dashes: set fullnameOverride" $name) }}
{{- end }}
{{- /* A subchart cannot see its siblings, but all charts of a release get the same .Release. */}}
{{- $claim := print "quorate/" $name }}
{{- with get .Release $claim }}
{{- fail (printf "the subcharts %s and %s are both named %s: set nameOverride for the one that is new" . $.Chart.Name $name) }}
{{- end }}
{{- $_ := set .Release $claim .Chart.Name }}
{{- if hasKey .Values.podLabels "app" }}
{{- fail "podLabels cannot set app, because that label selects the members" }}
{{- end }}

{{- /* Within these bounds, the pods that remain after any change are a quorum of the old size. */}}
{{- if $replicas }}
{{- if eq (mod $replicas 2) 0 }}
{{- fail (printf "replicas must be odd: %d members tolerate no more failures than %d" $replicas (sub $replicas 1)) }}
{{- else if lt $replicas $initial }}
{{- fail (printf "replicas cannot be below initialMembers (%d): the cluster could lose its quorum. Only for a new cluster, lower initialMembers too" $initial) }}
{{- else if ge $replicas (mul 2 $initial) }}
{{- fail (printf "replicas can be at most %d: each quorum must have an initial member. Only for a new cluster, raise initialMembers" (sub (mul 2 $initial) 1)) }}
{{- end }}
{{- end }}

{{- if and $tls.certManager (or $tls.serverSecret $tls.peerSecret) }}
{{- fail "tls.certManager creates its own Secrets: unset tls.serverSecret and tls.peerSecret" }}
{{- end }}
{{- if and $tls.peerSecret (eq $tls.peerSecret $tls.serverSecret) }}
{{- fail "tls.peerSecret needs a CA of its own: with that of tls.serverSecret, each client could act as a member" }}
{{- end }}
{{- if and (or .Values.auth.rootPasswordSecret (and $tls.serverSecret $tls.clientCertAuth)) (eq (include "quorate.peerScheme" .) "http") }}
{{- fail "a root password or client certificates need tls.peerSecret or tls.certManager, without tls.peerPlaintext: an open peer port gives all data to anybody" }}
{{- end }}

{{- if and $backup.url $backup.existingClaim }}
{{- fail "set only one of backup.url and backup.existingClaim" }}
{{- end }}
{{- if and (or $backup.recipients $backup.verify.schedule) (not (include "quorate.backupLocation" .)) }}
{{- fail "there are no backups to encrypt or verify: set backup.url or backup.existingClaim" }}
{{- end }}
{{- /* The schema's error would print the value, which may be a private key. */}}
{{- range $backup.recipients }}
{{- if not (regexMatch "^age1[a-z0-9]+$" .) }}
{{- fail "backup.recipients takes public keys, which start with age1" }}
{{- end }}
{{- end }}
{{- if and $backup.verify.schedule $backup.recipients (not $backup.verify.identitySecret) }}
{{- fail "set backup.verify.identitySecret: the job needs a private key for encrypted backups" }}
{{- end }}
