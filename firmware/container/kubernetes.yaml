# Three nodes that form one cluster, with memcache, Redis and MySQL. Clients connect to the service
# "panda". Set the image's name, and create the secret "panda" as docs/containers.md shows.
apiVersion: v1
kind: ConfigMap
metadata:
  name: panda
data:
  panda.toml: |
    memory.limit = "256MB"
    persist.folder = "/var/lib/panda/data"
    memcache.listen = ["*"]
    memcache.auth_file = "/run/secrets/panda/memcache"
    redis.listen = ["*"]
    redis.password_file = "/run/secrets/panda/redis"
    mysql.enabled = true
    mysql.listen = ["*"]
    cluster.level = "quorum"
    cluster.peers = ["panda-0.panda-nodes:21211", "panda-1.panda-nodes:21211", "panda-2.panda-nodes:21211"]
    cluster.secret_file = "/run/secrets/panda/cluster"
---
apiVersion: v1
kind: Service
metadata:
  name: panda-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true # a node becomes ready only after it has reached the others
  selector: {app.kubernetes.io/name: panda}
  ports:
    - {name: cluster, port: 21211}
    - {name: control, port: 21212}
    - {name: gossip, port: 21212, protocol: UDP}
---
apiVersion: v1
kind: Service
metadata:
  name: panda
spec:
  selector: {app.kubernetes.io/name: panda}
  ports:
    - {name: memcache, port: 11211}
    - {name: redis, port: 6379}
    - {name: mysql, port: 3306}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: panda
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: panda}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: panda
spec:
  replicas: 3
  serviceName: panda-nodes
  podManagementPolicy: Parallel # no node becomes ready alone
  selector:
    matchLabels: {app.kubernetes.io/name: panda}
  template:
    metadata:
      labels: {app.kubernetes.io/name: panda}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60 # a stopping node hands its data over
      securityContext:
        runAsNonRoot: true
        runAsUser: 11211
        runAsGroup: 11211
        fsGroup: 11211
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: panda}
      containers:
        - name: panda
          image: panda
          args: [serve, "--cluster-listen=$(POD_NAME).panda-nodes:21211"]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: MYSQL_ROOT_PASSWORD_FILE, value: /run/secrets/panda/mysql}
            - {name: PANDA_MYSQL_VERSION, value: "8.4"}
            - {name: PANDA_HEALTH_LISTEN, value: ":8089"}
          ports:
            - {name: memcache, containerPort: 11211}
            - {name: redis, containerPort: 6379}
            - {name: mysql, containerPort: 3306}
            - {name: health, containerPort: 8089}
          startupProbe: # allows an hour for MySQL's initialization
            httpGet: {path: /livez, port: health}
            periodSeconds: 2
            failureThreshold: 1800
          livenessProbe:
            httpGet: {path: /livez, port: health}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: health}
            periodSeconds: 2
            timeoutSeconds: 3
          resources:
            requests: {cpu: "1", memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/panda}
            - {name: settings, mountPath: /etc/panda, readOnly: true}
            - {name: secrets, mountPath: /run/secrets/panda, readOnly: true}
      volumes:
        - name: settings
          configMap: {name: panda}
        - name: secrets
          secret: {secretName: panda, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
