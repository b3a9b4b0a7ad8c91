# One Concord server, for trying things and for development:
#   kubectl create secret generic concord-root --from-literal=password="$(openssl rand -hex 16)"
#   kubectl apply -f single.yaml
# Services of the same namespace reach it at http://concord:2379. If its volume is lost, the data is lost.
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
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: concord
  labels: { app.kubernetes.io/name: concord }
spec:
  serviceName: concord
  replicas: 1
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
      terminationGracePeriodSeconds: 30
      containers:
        - name: concord
          image: concord-server:0.6.0
          ports:
            - { name: client, containerPort: 2379 }
          env:
            # The data has its own folder, because the root of a volume may contain files of the file system.
            - { name: CONCORD_DATA_DIR, value: /app/data/server }
            - { name: CONCORD_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2379" }
            - { name: CONCORD_ADVERTISE_CLIENT_URLS, value: "http://concord:2379" }
            - { name: CONCORD_INITIAL_ROOT_PASSWORD_FILE, value: /etc/concord/password }
          startupProbe:
            httpGet: { path: /livez, port: client }
            periodSeconds: 2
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
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 1Gi }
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
        resources: { requests: { storage: 2Gi } }
