# One workload for each kind of failure. workloads/lifecycle.py lists the expected causes.

# Healthy: must not get an incident.
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 2
      containers:
        - name: web
          image: localhost/busybox:1
          command: [sh, -c, 'mkdir -p /www; hostname > /www/index.html; exec httpd -f -p 8080 -h /www']
          readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1, timeoutSeconds: 10}
          resources: {requests: {cpu: 50m, memory: 16Mi}, limits: {memory: 32Mi}}
---
# Exceeds its memory limit.
apiVersion: apps/v1
kind: Deployment
metadata: {name: greedy, namespace: shop}
spec:
  selector: {matchLabels: {app: greedy}}
  template:
    metadata: {labels: {app: greedy}}
    spec:
      containers:
        - name: greedy
          image: localhost/busybox:1
          command: [sh, -c, 'echo "loading the catalog"; sleep 2; exec tail /dev/zero']
          resources: {limits: {memory: 32Mi}}
---
# Exits at start and logs that a variable is missing.
apiVersion: apps/v1
kind: Deployment
metadata: {name: crashing, namespace: shop}
spec:
  selector: {matchLabels: {app: crashing}}
  template:
    metadata: {labels: {app: crashing}}
    spec:
      containers:
        - name: crashing
          image: localhost/busybox:1
          command: [sh, -c, 'echo "fatal: DATABASE_URL is not set" >&2; exit 3']
---
# The registry does not exist.
apiVersion: apps/v1
kind: Deployment
metadata: {name: missing-image, namespace: shop}
spec:
  selector: {matchLabels: {app: missing-image}}
  template:
    metadata: {labels: {app: missing-image}}
    spec:
      containers: [{name: app, image: "registry.invalid/shop/app:1.2.3"}]
---
# The image is not on the node and may not be pulled.
apiVersion: v1
kind: Pod
metadata: {name: never-pulled, namespace: shop}
spec:
  containers: [{name: app, image: "localhost/nothing:1", imagePullPolicy: Never}]
---
# Never becomes ready, so the rollout exceeds its deadline.
apiVersion: apps/v1
kind: Deployment
metadata: {name: unready, namespace: shop}
spec:
  progressDeadlineSeconds: 20
  selector: {matchLabels: {app: unready}}
  template:
    metadata: {labels: {app: unready}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: app
          image: localhost/busybox:1
          command: [sleep, "100000"]
          readinessProbe: {httpGet: {path: /healthz, port: 8080}, periodSeconds: 2}
---
# The liveness probe always fails.
apiVersion: apps/v1
kind: Deployment
metadata: {name: stuck, namespace: shop}
spec:
  selector: {matchLabels: {app: stuck}}
  template:
    metadata: {labels: {app: stuck}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: app
          image: localhost/busybox:1
          command: [sleep, "100000"]
          livenessProbe: {exec: {command: [test, -e, /tmp/alive]}, periodSeconds: 2, failureThreshold: 2, timeoutSeconds: 10}
---
# Requests more CPU than the node has.
apiVersion: apps/v1
kind: Deployment
metadata: {name: too-big, namespace: shop}
spec:
  selector: {matchLabels: {app: too-big}}
  template:
    metadata: {labels: {app: too-big}}
    spec:
      containers: [{name: app, image: "localhost/busybox:1", command: [sleep, "100000"], resources: {requests: {cpu: "10000"}}}]
---
# Two pods need a missing ConfigMap: as a volume, and as environment variables.
apiVersion: v1
kind: Pod
metadata: {name: no-volume, namespace: shop}
spec:
  containers: [{name: app, image: "localhost/busybox:1", command: [sleep, "100000"], volumeMounts: [{name: c, mountPath: /c}]}]
  volumes: [{name: c, configMap: {name: settings}}]
---
apiVersion: v1
kind: Pod
metadata: {name: no-variable, namespace: shop}
spec:
  containers: [{name: app, image: "localhost/busybox:1", command: [sleep, "100000"], envFrom: [{configMapRef: {name: settings}}]}]
---
# The command is not in the image.
apiVersion: v1
kind: Pod
metadata: {name: no-program, namespace: shop}
spec:
  containers: [{name: app, image: "localhost/busybox:1", command: [/no/such/program]}]
---
# The init container fails.
apiVersion: v1
kind: Pod
metadata: {name: bad-init, namespace: shop}
spec:
  initContainers: [{name: migrate, image: "localhost/busybox:1", command: [sh, -c, 'echo "migration 42 failed"; exit 1']}]
  containers: [{name: app, image: "localhost/busybox:1", command: [sleep, "100000"]}]
---
# Two jobs exceed their backoff limit and their deadline.
apiVersion: batch/v1
kind: Job
metadata: {name: import, namespace: shop}
spec:
  backoffLimit: 1
  template:
    spec:
      restartPolicy: Never
      containers: [{name: import, image: "localhost/busybox:1", command: [sh, -c, 'echo "row 17: no price"; exit 2']}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: slow-report, namespace: shop}
spec:
  activeDeadlineSeconds: 15
  template:
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers: [{name: report, image: "localhost/busybox:1", command: [sleep, "1000"]}]
---
# Exceeds its storage limit and is evicted.
apiVersion: v1
kind: Pod
metadata: {name: chatty, namespace: shop}
spec:
  containers:
    - name: app
      image: localhost/busybox:1
      command: [sh, -c, 'dd if=/dev/zero of=/tmp/cache bs=1M count=40; sleep 100000']
      resources: {limits: {ephemeral-storage: 10Mi}}
---
# Allows no eviction. This is only an incident while the node is cordoned.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web, namespace: shop}
spec: {minAvailable: 2, selector: {matchLabels: {app: web}}}
---
# The storage class does not exist.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: shop}
spec: {accessModes: [ReadWriteOnce], storageClassName: fast, resources: {requests: {storage: 1Gi}}}
