# Three members, each on a node of its own: kubectl apply -f quorate.yaml
#
# Put the image into your registry first, and write its name here (docs/start/install.md). Clients in the cluster use
# http://quorate:2379. For five members, change both "size" and "replicas".
# If policies of your own limit who reaches the members, leave out the NetworkPolicy: it admits all clients.
#
# This is what the Helm chart renders with its defaults.
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: quorate
  labels: { app: quorate }
spec:
  podSelector:
    matchLabels: { app: quorate }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 2379 }, { port: 2380 }]
      from:
        - podSelector:
            matchLabels: { app: quorate }
    - ports: [{ port: 2379 }]
    - ports: [{ port: 2381 }]
    # All other ports stay open, for sidecars and for listeners that more flags add.
    - ports:
        - { port: 1, endPort: 2378 }
        - { port: 2382, endPort: 65535 }
        - { protocol: UDP }
---
# Nodes are drained one at a time, so the quorum stays.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorate
  labels: { app: quorate }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: quorate }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: quorate
  labels: { app: quorate }
data:
  # The number of members. It changes together with the replicas of the StatefulSet.
  size: "3"
---
# Gives each member a name: quorate-0.quorate-members.
apiVersion: v1
kind: Service
metadata:
  name: quorate-members
  labels: { app: quorate }
spec:
  clusterIP: None
  # The members must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app: quorate }
  ports:
    - { name: client, port: 2379 }
    - { name: peer, port: 2380 }
    - { name: metrics, port: 2381 }
---
apiVersion: v1
kind: Service
metadata:
  name: quorate
  labels: { app: quorate }
spec:
  selector: { app: quorate }
  ports:
    - { name: client, port: 2379 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
  labels: { app: quorate }
spec:
  serviceName: quorate-members
  replicas: 3
  # A member is ready when it reaches a quorum, so the first one must not wait alone.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
  selector:
    matchLabels: { app: quorate }
  template:
    metadata:
      labels:
        app: quorate
    spec:
      automountServiceAccountToken: false
      # A Service named etcd would set variables that look like flags.
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: quorate }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: quorate }
      containers:
        - name: etcd
          image: registry.example.com/quorate/etcd:0.7.0
          imagePullPolicy: IfNotPresent
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 250m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          terminationMessagePolicy: FallbackToLogsOnError
          # A member sizes its heap at its start.
          resizePolicy:
            - { resourceName: memory, restartPolicy: RestartContainer }
          command:
            - etcd
            - --name=$(NAME)
            - --data-dir=/var/lib/etcd/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --advertise-client-urls=http://$(NAME).quorate-members.$(NAMESPACE).svc:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --initial-advertise-peer-urls=http://$(NAME).quorate-members:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --initial-cluster=quorate-0=http://quorate-0.quorate-members:2380,quorate-1=http://quorate-1.quorate-members:2380,quorate-2=http://quorate-2.quorate-members:2380
            - --initial-cluster-state=auto
            - --peer-service-url=http://quorate-members:2380
            - --cluster-size-file=/etc/quorate/config/size
            - --restore-request-dir=/etc/quorate/restore
            - --auto-compaction-retention=1h
          env:
            - name: NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: NAMESPACE
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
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
          # The Service must drop the pod before the member sends its clients away, or they come back to it. Needs Kubernetes 1.30.
          lifecycle:
            preStop:
              sleep: { seconds: 3 }
          volumeMounts:
            - { name: data, mountPath: /var/lib/etcd }
            # For commands in kubectl exec. With an emptyDir, kubectl drain would need another flag.
            - { name: data, mountPath: /tmp, subPath: tmp }
            - { name: config, mountPath: /etc/quorate/config, readOnly: true }
            - { name: restore, mountPath: /etc/quorate/restore, readOnly: true }
      volumes:
        - name: config
          configMap: { name: quorate }
        # Creating this Secret restores an empty cluster. A new flag could not: a rollout stops at the first pod that is not ready.
        - name: restore
          secret: { secretName: quorate-restore, optional: true }
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 8Gi }
