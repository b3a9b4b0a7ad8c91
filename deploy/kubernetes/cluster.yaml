# Three Concord servers that keep working when one is lost:
#   kubectl create secret generic concord-root --from-literal=password="$(openssl rand -hex 16)"
#   kubectl apply -f cluster.yaml
# Give services of the same namespace every member, so that they get their settings even without a quorum:
#   CONCORD_ENDPOINTS=http://concord-0.concord-members:2379,http://concord-1.concord-members:2379,http://concord-2.concord-members:2379
# http://concord:2379 leads only to ready members. docs/start/install.md says what to change before production.
apiVersion: v1
kind: Service
metadata:
  name: concord
  labels: { app.kubernetes.io/name: concord }
spec:
  selector: { app.kubernetes.io/name: concord }
  ports:
    - { name: client, port: 2379, targetPort: client }
---
# Gives each member its own name, even before it is ready, because the members need each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: concord-members
  labels: { app.kubernetes.io/name: concord }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: concord }
  ports:
    - { name: client, port: 2379, targetPort: client }
    - { name: member, port: 2380, targetPort: member }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: concord
  labels: { app.kubernetes.io/name: concord }
spec:
  serviceName: concord-members
  replicas: 3
  # Starts all members at once. The first one alone is not a majority and would never be ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: concord }
  template:
    metadata:
      labels: { app.kubernetes.io/name: concord }
    spec:
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      automountServiceAccountToken: false
      # Otherwise Kubernetes sets CONCORD_PORT and others, which look like settings of the server.
      enableServiceLinks: false
      affinity:
        podAntiAffinity:
          # Two members on one host would both be lost with it.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: concord }
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: concord }
      # A leader transfers its leadership before it stops.
      terminationGracePeriodSeconds: 30
      containers:
        - name: concord
          image: concord-server:0.6.0
          ports:
            - { name: client, containerPort: 2379 }
            - { name: member, containerPort: 2380 }
          env:
            - name: CONCORD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # The data has its own folder, because the root of a volume may contain files of the file system.
            - { name: CONCORD_DATA_DIR, value: /app/data/server }
            - { name: CONCORD_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2379" }
            - { name: CONCORD_ADVERTISE_CLIENT_URLS, value: "http://$(CONCORD_NAME).concord-members:2379" }
            - { name: CONCORD_LISTEN_PEER_URLS, value: "http://0.0.0.0:2380" }
            - { name: CONCORD_INITIAL_ADVERTISE_PEER_URLS, value: "http://$(CONCORD_NAME).concord-members:2380" }
            - name: CONCORD_INITIAL_CLUSTER
              value: "concord-0=http://concord-0.concord-members:2380,concord-1=http://concord-1.concord-members:2380,concord-2=http://concord-2.concord-members:2380"
            - { name: CONCORD_INITIAL_ROOT_PASSWORD_FILE, value: /etc/concord/password }
            # The network policy below closes the members' port. If your network ignores policies, use the Helm chart.
            - { name: CONCORD_ALLOW_ANONYMOUS_PEERS, value: "true" }
          startupProbe:
            httpGet: { path: /livez, port: client }
            periodSeconds: 2
            # Allows ten minutes, because a member that was down for a long time reads its data first.
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /livez, port: client }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: client }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /app/data }
            - { name: root, mountPath: /etc/concord, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        # Only a new cluster reads it, and does not start without it.
        - { name: root, secret: { secretName: concord-root, optional: true } }
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 8Gi } }
---
# A node can be drained while the others serve, one member at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: concord
  labels: { app.kubernetes.io/name: concord }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: concord }
---
# Anybody who reaches the members' port can pretend to be a member. So only members may reach it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: concord
  labels: { app.kubernetes.io/name: concord }
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: concord }
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { port: client, protocol: TCP }
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: concord }
      ports:
        - { port: member, protocol: TCP }
