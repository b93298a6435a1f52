{{- $name := include "quorate.name" . -}}
{{- $serverSecret := include "quorate.serverSecret" . -}}
{{- $peerSecret := include "quorate.peerSecret" . -}}
{{- $annotations := deepCopy .Values.podAnnotations -}}
{{- /* A member reads its recipients at its start. */ -}}
{{- with .Values.backup.recipients }}{{ $_ := set $annotations "checksum/recipients" (toJson . | sha256sum) }}{{ end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: { app: {{ $name }} }
spec:
  serviceName: {{ $name }}-members
  replicas: {{ .Values.replicas }}
  # A member is ready when it reaches a quorum, so the first one must not wait alone.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
  selector:
    matchLabels: { app: {{ $name }} }
  template:
    metadata:
      labels: {{- merge (dict "app" $name) .Values.podLabels | toYaml | nindent 8 }}
      {{- with $annotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "quorate.pod" . | nindent 6 }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: {{ $name }} }
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: {{ $name }} }
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: {{ $name }} }
      containers:
        - name: etcd
          {{- include "quorate.container" . | nindent 10 }}
          # A member sizes its heap at its start.
          resizePolicy:
            - { resourceName: memory, restartPolicy: RestartContainer }
          command:
            - etcd
            {{- include "quorate.flags" . | nindent 12 }}
          env:
            - name: NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: NAMESPACE
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
            {{- if $serverSecret }}
            # For commands in kubectl exec.
            - { name: ETCDCTL_CACERT, value: /etc/quorate/server/ca.crt }
            {{- if .Values.tls.clientCertAuth }}
            - { name: ETCDCTL_CERT, value: /etc/quorate/server/tls.crt }
            - { name: ETCDCTL_KEY, value: /etc/quorate/server/tls.key }
            {{- end }}
            {{- end }}
            {{- with include "quorate.env" . }}{{ trim . | nindent 12 }}{{ end }}
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
            - { name: metrics, containerPort: 2381 }
          # The metrics port needs no client certificate. A member that waits for the others is live, but not ready.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          readinessProbe:
            httpGet: { path: "/readyz?exclude=takes_writes", port: metrics }
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            timeoutSeconds: 10
            failureThreshold: 6
          {{- if semverCompare ">=1.30-0" .Capabilities.KubeVersion.Version }}
          # The Service must drop the pod before the member sends its clients away, or they come back to it. Needs Kubernetes 1.30.
          lifecycle:
            preStop:
              sleep: { seconds: 3 }
          {{- end }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/etcd }
            {{- $mounted := list }}
            {{- range .Values.extraVolumeMounts }}{{ $mounted = append $mounted (clean .mountPath) }}{{ end }}
            {{- if not (has "/tmp" $mounted) }}
            # For commands in kubectl exec. With an emptyDir, kubectl drain would need another flag.
            - { name: data, mountPath: /tmp, subPath: tmp }
            {{- end }}
            - { name: config, mountPath: /etc/quorate/config, readOnly: true }
            - { name: restore, mountPath: /etc/quorate/restore, readOnly: true }
            {{- if $serverSecret }}
            - { name: server, mountPath: /etc/quorate/server, readOnly: true }
            {{- end }}
            {{- if $peerSecret }}
            - { name: peer, mountPath: /etc/quorate/peer, readOnly: true }
            {{- end }}
            {{- if .Values.auth.rootPasswordSecret }}
            - { name: auth, mountPath: /etc/quorate/auth, readOnly: true }
            {{- end }}
            {{- with include "quorate.volumeMounts" . }}{{ trim . | nindent 12 }}{{ end }}
      volumes:
        - name: config
          configMap: { name: {{ $name }} }
        # Creating this Secret restores an empty cluster. A new flag could not: a rollout stops at the first pod that is not ready.
        - name: restore
          secret: { secretName: {{ $name }}-restore, optional: true }
        {{- with $serverSecret }}
        - name: server
          secret: { secretName: {{ quote . }} }
        {{- end }}
        {{- with $peerSecret }}
        - name: peer
          secret: { secretName: {{ quote . }} }
        {{- end }}
        {{- with .Values.auth.rootPasswordSecret }}
        - name: auth
          secret: { secretName: {{ quote . }}, items: [{ key: {{ quote $.Values.auth.rootPasswordKey }}, path: password }] }
        {{- end }}
        {{- with include "quorate.volumes" . }}{{ trim . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with include "quorate.storageClass" . }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.persistence.size }} }
