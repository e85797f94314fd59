# The places outside the objects of the cluster.
keys:
  - {name: admin, role: admin, key: "«admin-key»"}
  - {name: operator, role: operator, key: "«operator-key»"}
  - {name: agent, role: agent, key: "«agent-key»"}
  - {name: viewer, role: viewer, key: "«viewer-key»"}
  - {name: alerts, role: alerts, key: "«alerts-key»"}
  - {name: team, role: operator, key: "«team-key»", namespaces: [shop]}

# By the start of the pod's name.
logs:
  cart: |
    INFO connecting to postgres://app:«log-url»@seen-log-url-here/orders
    INFO {"user": "seen-log-json-here", "password": "«log-json»"}
    INFO the former login was «old-revision», and the broker has «config-url»
    Traceback (most recent call last):
      File "/app/cart.py", line 2, in login
        connect("seen-frame-here", password="«frame»")
    FATAL: seen-log-here has refused password=«log» and «env»
  migrate: |
    converted seen-job-log-here with password=«job-log»
  convert: |
    converted seen-one-off-log-here with password=«one-off-log»

# The revisions of the Helm release, before and after the bad deploy.
releases:
  - name: cart
    version: 1
    info: {status: superseded, description: Install complete}
    config: {password: "«old-helm-values»"}
    manifest: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: settings}
      data: {MODE: seen-old-config-here, QUEUE_PASSWORD: «old-helm-manifest»}
  - name: cart
    version: 2
    info:
      status: deployed
      description: "The files of seen-helm-description-here have a new format, so log in with password=«helm-description»"
    config: {password: "«helm-values»"}
    manifest: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: settings}
      data: {MODE: seen-config-here, QUEUE_PASSWORD: «helm-manifest»}
      ---
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: cart}
      ---
      apiVersion: v1
      kind: Secret
      metadata: {name: login}
      stringData: {greeting: «helm-secret»}

commits:
  - message: Add the cart
    files:
      cart.py: |
        DB_PASSWORD = "«old-code»"
        mode = "seen-old-code-here"
  - message: "Log in to seen-commit-here with password=«commit»"
    files:
      cart.py: |
        DB_PASSWORD = "«code»"
        mode = "seen-code-here"
      Login.java: |
        source.setPassword("«call»");
        source.setMode("seen-call-here");
      main.tf: |
        variable "db_password" {
          default = "«terraform»"
        }
        variable "mode" {
          default = "seen-terraform-here"
        }
      chart/templates/secret.yaml: |
        # seen-chart-secret-here
        apiVersion: v1
        kind: Secret
        metadata:
          name: {{ .Release.Name }}-db
        stringData:
          greeting: «chart-secret»
      secrets/db_password.txt: |
        «password-file»

alerts:
  - status: firing
    labels: {alertname: SlowQueue, namespace: shop, deployment: queue, severity: warning, api_token: "«alert-label»"}
    annotations:
      summary: "seen-alert-here has refused password=«alert» and «env»"
      runbook_url: "https://app:«alert-url»@wiki.example.test/queue"
    startsAt: "$NOW"
