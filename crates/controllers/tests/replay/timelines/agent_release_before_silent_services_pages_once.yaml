# The agent is ready. Each client gets no answer from another Service, whose pods are ready.
start:
  - node: node-1
  - deployment: shop/cart, shop/prices, bank/ledger, bank/rates
  - apply:
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: cilium, namespace: kube-system, uid: cilium}
      spec:
        selector: {matchLabels: {app: cilium}}
        template: &template1
          metadata: {labels: {app: cilium}}
          spec: {hostNetwork: true, containers: [{name: agent, image: "cilium:1.16"}]}
      status: {desiredNumberScheduled: 1, currentNumberScheduled: 1, numberReady: 1, numberMisscheduled: 0}
  - apply:
      apiVersion: apps/v1
      kind: ControllerRevision
      metadata:
        name: cilium-r1
        namespace: kube-system
        labels: {app: cilium, controller-revision-hash: r1}
        ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: cilium, uid: cilium, controller: true}]
      revision: 1
      data: {spec: {template: *template1}}
at 20s:
  - apply:
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: cilium, namespace: kube-system, uid: cilium}
      spec:
        selector: {matchLabels: {app: cilium}}
        template: &template2
          metadata: {labels: {app: cilium}}
          spec: {hostNetwork: true, containers: [{name: agent, image: "cilium:1.17"}]}
      status: {desiredNumberScheduled: 1, currentNumberScheduled: 1, numberReady: 1, numberMisscheduled: 0}
  - apply:
      apiVersion: apps/v1
      kind: ControllerRevision
      metadata:
        name: cilium-r2
        namespace: kube-system
        labels: {app: cilium, controller-revision-hash: r2}
        ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: cilium, uid: cilium, controller: true}]
      revision: 2
      data: {spec: {template: *template2}}
  - apply:
      apiVersion: v1
      kind: Pod
      metadata:
        name: cilium-r2-a
        namespace: kube-system
        labels: {app: cilium, controller-revision-hash: r2}
        ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: cilium, uid: cilium, controller: true}]
      spec: {nodeName: node-1, containers: [{name: agent, image: "cilium:1.17"}]}
      status:
        phase: Running
        conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-09-23T12:00:20Z"}]
        containerStatuses:
          - name: agent
            image: "cilium:1.17"
            imageID: ""
            ready: true
            restartCount: 0
            state: {running: {startedAt: "2026-09-23T12:00:20Z"}}
at 30s:
  - {crash: shop/cart, lines: ["Error: connect ETIMEDOUT prices.shop:8080"]}
  - {crash: bank/ledger, lines: ["dial tcp rates.bank:8080: i/o timeout"]}
end: 1m30s
expect:
  incidents: [{object: kube-system/cilium, severity: critical, text: has reached 1 of 1 nodes}]
  pages: [{object: kube-system/cilium}]
  proposals: [{object: kube-system/cilium}]
