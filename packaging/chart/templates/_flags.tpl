{{/* The flags of a member. None may depend on `replicas`, or scaling would restart all pods. */}}
{{- define "quorate.flags" -}}
{{- $name := include "quorate.name" . }}
{{- $client := include "quorate.serverSecret" . | include "quorate.scheme" }}
{{- $peer := include "quorate.peerScheme" . }}
{{- $initial := list }}
{{- range until (int .Values.initialMembers) }}
{{- $initial = append $initial (printf "%s-%d=%s://%s-%d.%s-members:2380" $name . $peer $name . $name) }}
{{- end -}}
- --name=$(NAME)
- --data-dir=/var/lib/etcd/data
- --listen-client-urls={{ $client }}://0.0.0.0:2379
- --advertise-client-urls={{ $client }}://$(NAME).{{ $name }}-members.$(NAMESPACE).svc:2379
- --listen-peer-urls={{ $peer }}://0.0.0.0:2380{{ if and .Values.tls.peerPlaintext (include "quorate.peerSecret" .) }},https://0.0.0.0:2380{{ end }}
- --initial-advertise-peer-urls={{ $peer }}://$(NAME).{{ $name }}-members:2380
- --listen-metrics-urls=http://0.0.0.0:2381
- --initial-cluster={{ join "," $initial }}
- --initial-cluster-state=auto
- --peer-service-url={{ $peer }}://{{ $name }}-members:2380
- --cluster-size-file=/etc/quorate/config/size
- --restore-request-dir=/etc/quorate/restore
- --auto-compaction-retention={{ toJson .Values.autoCompactionRetention | trimAll "\"" }}
{{- if eq $client "https" }}
- --cert-file=/etc/quorate/server/tls.crt
- --key-file=/etc/quorate/server/tls.key
{{- if .Values.tls.clientCertAuth }}
- --trusted-ca-file=/etc/quorate/server/ca.crt
- --client-cert-auth
{{- end }}
{{- end }}
{{- if include "quorate.peerSecret" . }}
- --peer-cert-file=/etc/quorate/peer/tls.crt
- --peer-key-file=/etc/quorate/peer/tls.key
- --peer-trusted-ca-file=/etc/quorate/peer/ca.crt
- --peer-client-cert-auth
# The peer CA identifies the members. Reverse DNS would lag behind each new address of a pod.
- --peer-skip-client-san-verification
{{- end }}
{{- if .Values.auth.rootPasswordSecret }}
- --root-password-file=/etc/quorate/auth/password
{{- end }}
{{- with include "quorate.backupLocation" . }}
- {{ print "--backup-dir=" . | quote }}
- --backup-interval={{ $.Values.backup.interval }}
- --backup-keep={{ int $.Values.backup.keep }}
{{- with $.Values.backup.maxAge }}
- --backup-max-age={{ . }}
{{- end }}
{{- if $.Values.backup.recipients }}
- --backup-recipients-file=/etc/quorate/config/recipients
{{- end }}
{{- end }}
{{- range .Values.extraArgs }}
- {{ quote . }}
{{- end }}
{{- end }}
