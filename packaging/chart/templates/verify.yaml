{{- $name := include "quorate.name" . -}}
{{- $verify := .Values.backup.verify }}
{{- if $verify.schedule }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-verify
  labels: { app: {{ $name }} }
spec:
  schedule: {{ quote $verify.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A snapshot cannot be verified until its hash is recorded.
      backoffLimit: 3
      template:
        metadata:
          # With the members' label, the Services and the disruption budget would count this pod.
          labels: {{- merge (dict "app" (print $name "-verify")) .Values.podLabels | toYaml | nindent 12 }}
          {{- with .Values.podAnnotations }}
          annotations: {{- toYaml . | nindent 12 }}
          {{- end }}
        spec:
          {{- include "quorate.pod" . | nindent 10 }}
          restartPolicy: Never
          containers:
            - name: verify
              {{- include "quorate.container" . | nindent 14 }}
              command:
                - quorate
                - backup
                - verify
                - {{ include "quorate.backupLocation" . | quote }}
                - --max-age={{ $verify.maxAge | default "0" }}
                {{- if $verify.identitySecret }}
                - --backup-identity-file=/etc/quorate/verify/identity
                {{- end }}
              {{- with include "quorate.env" . }}
              env: {{- trim . | nindent 16 }}
              {{- end }}
              volumeMounts:
                - { name: scratch, mountPath: /tmp }
                {{- if $verify.identitySecret }}
                - { name: verify, mountPath: /etc/quorate/verify, readOnly: true }
                {{- end }}
                {{- with include "quorate.volumeMounts" . }}{{ trim . | nindent 16 }}{{ end }}
          volumes:
            - name: scratch
              emptyDir: {}
            {{- with $verify.identitySecret }}
            - name: verify
              secret: { secretName: {{ quote . }} }
            {{- end }}
            {{- with include "quorate.volumes" . }}{{ trim . | nindent 12 }}{{ end }}
{{- end }}
