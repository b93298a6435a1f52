# Three members, each on a node of its own: kubectl apply -f quorate.yaml
#
# Put the image into your registry first, and write its name here (docs/operate/containers.md). Clients in the cluster use
# http://quorate:2379.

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
# Two of three members are a majority, so nodes are drained one after the other.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorate
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: quorate }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quorate
  labels: { app: quorate }
spec:
  serviceName: quorate-members
  replicas: 3
  # A member is ready when it reaches a majority, so the first one must not wait alone.
  podManagementPolicy: Parallel
  # A new image replaces the members one after the other. The next one waits until the last one is ready.
  updateStrategy: { type: RollingUpdate }
  selector:
    matchLabels: { app: quorate }
  template:
    metadata:
      labels: { app: quorate }
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: quorate }
      securityContext:
        runAsNonRoot: true
        fsGroup: 65532
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: etcd
          image: registry.example.com/quorate/etcd:0.3.1
          command:
            - etcd
            - --name=$(NAME)
            - --data-dir=/var/lib/etcd/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --advertise-client-urls=http://$(NAME).quorate-members:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --initial-advertise-peer-urls=http://$(NAME).quorate-members:2380
            - --initial-cluster=quorate-0=http://quorate-0.quorate-members:2380,quorate-1=http://quorate-1.quorate-members:2380,quorate-2=http://quorate-2.quorate-members:2380
            # Without compaction, the history grows until the cluster rejects writes (NOSPACE).
            - --auto-compaction-retention=1h
          env:
            - name: NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
          startupProbe:
            httpGet: { path: "/readyz?exclude=takes_writes", port: client }
            periodSeconds: 2
            failureThreshold: 150
          readinessProbe:
            httpGet: { path: "/readyz?exclude=takes_writes", port: client }
            timeoutSeconds: 5
          livenessProbe:
            httpGet: { path: /livez, port: client }
            timeoutSeconds: 10
            failureThreshold: 6
          resources:
            requests: { cpu: 250m, memory: 256Mi }
            # A member refuses writes before its keys fill this memory.
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/etcd }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 8Gi }
