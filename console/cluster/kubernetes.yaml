# The drover cluster @name@ for Kubernetes: see drover-kubernetes(7).
#
#   kubectl apply -f kubernetes.yaml
#
# This file holds the cluster's secret keys: protect it like a password.
#
# The namespace is not part of it, because 'kubectl delete -f' would then delete everything in the
# namespace, including the volume claims. If it does not exist: kubectl create namespace @namespace@
---
# Mounted only by the container 'enter', which prepares a Pod's volume.
apiVersion: v1
kind: Secret
metadata:
  name: @name@-keys
  namespace: "@namespace@"
  labels: {app.kubernetes.io/name: drover, app.kubernetes.io/instance: "@name@"}
type: Opaque
stringData:
@keys@
---
# Settings for all nodes: any agent.ini setting (drover.ini(5)) except in the sections node, tls,
# peer and user. Pods read them at startup: kubectl rollout restart statefulset/@name@
apiVersion: v1
kind: ConfigMap
metadata:
  name: @name@-settings
  namespace: "@namespace@"
  labels: {app.kubernetes.io/name: drover, app.kubernetes.io/instance: "@name@"}
data:
  settings.ini: |
    [log]
    level = info
---
# A terminating Pod reads the replica count; after a scale-down it leaves the cluster.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "@name@"
  namespace: "@namespace@"
  labels: {app.kubernetes.io/name: drover, app.kubernetes.io/instance: "@name@"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "@name@"
  namespace: "@namespace@"
  labels: {app.kubernetes.io/name: drover, app.kubernetes.io/instance: "@name@"}
rules:
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: ["@name@"]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "@name@"
  namespace: "@namespace@"
  labels: {app.kubernetes.io/name: drover, app.kubernetes.io/instance: "@name@"}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "@name@"
subjects:
  - kind: ServiceAccount
    name: "@name@"
    namespace: "@namespace@"
---
# For applications: routes to any ready node.
apiVersion: v1
kind: Service
metadata:
  name: "@name@"
  namespace: "@namespace@"
  labels: {app.kubernetes.io/name: drover, app.kubernetes.io/instance: "@name@"}
spec:
  selector: {app.kubernetes.io/name: drover, app.kubernetes.io/instance: "@name@"}
  ports:
    - {name: mysql, port: 3306, targetPort: 3306}
    - {name: https, port: 8000, targetPort: 8000}
    - {name: rpc, port: 7000, targetPort: 7000}
---
# Gives each Pod its host name, even before it is ready: readiness requires a quorum.
apiVersion: v1
kind: Service
metadata:
  name: @name@-nodes
  namespace: "@namespace@"
  labels: {app.kubernetes.io/name: drover, app.kubernetes.io/instance: "@name@"}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: drover, app.kubernetes.io/instance: "@name@"}
  ports:
    - {name: peer, port: 9090, targetPort: 9090}
    - {name: rpc, port: 7000, targetPort: 7000}
---
# Draining machines evicts one node at a time, so that the cluster keeps its quorum.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "@name@"
  namespace: "@namespace@"
  labels: {app.kubernetes.io/name: drover, app.kubernetes.io/instance: "@name@"}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: drover, app.kubernetes.io/instance: "@name@"}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "@name@"
  namespace: "@namespace@"
  labels: {app.kubernetes.io/name: drover, app.kubernetes.io/instance: "@name@"}
spec:
  replicas: @nodes@
  serviceName: @name@-nodes
  # After an outage all Pods must start together, since none becomes ready alone. Upgrades still
  # proceed one Pod at a time.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector:
    matchLabels: {app.kubernetes.io/name: drover, app.kubernetes.io/instance: "@name@"}
  template:
    metadata:
      labels: {app.kubernetes.io/name: drover, app.kubernetes.io/instance: "@name@"}
    spec:
      serviceAccountName: "@name@"
      enableServiceLinks: false
      # A graceful shutdown takes seconds, but leaving the cluster may wait for other leaving Pods.
      terminationGracePeriodSeconds: 180
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: drover, app.kubernetes.io/instance: "@name@"}
            - weight: 50
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: drover, app.kubernetes.io/instance: "@name@"}
      initContainers:
        - name: enter
          image: @image@
          command: [drover, pod, enter]
          env:
            - {name: DROVER_CONFIG, value: /etc/drover/cluster.ini}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: data, mountPath: /var/lib/drover}
            - {name: keys, mountPath: /etc/drover, readOnly: true}
      containers:
        - name: drover
          image: @image@
          ports:
            - {name: peer, containerPort: 9090}
            - {name: rpc, containerPort: 7000}
            - {name: https, containerPort: 8000}
            - {name: mysql, containerPort: 3306}
          lifecycle:
            preStop:
              exec:
                command: [drover, pod, leave]
          # Reading a long log can take minutes before the agent responds.
          startupProbe:
            httpGet: {path: /health/alive, port: 8000, scheme: HTTPS}
            periodSeconds: 2
            failureThreshold: 900
          # A node without a quorum counts as live, because restarting it would not help.
          livenessProbe:
            httpGet: {path: /health/alive, port: 8000, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: 8000, scheme: HTTPS}
            periodSeconds: 3
            timeoutSeconds: 3
            failureThreshold: 2
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 2Gi}
          volumeMounts:
            - {name: data, mountPath: /var/lib/drover}
      volumes:
        - name: keys
          projected:
            defaultMode: 256 # 0400
            sources:
              - secret: {name: @name@-keys}
              - configMap: {name: @name@-settings}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: "@storage@"}
