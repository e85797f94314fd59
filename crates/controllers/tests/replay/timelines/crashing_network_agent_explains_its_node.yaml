# No release of the agent is known.
start:
  - node: node-1
  - deployment: shop/cart, bank/ledger
at 20s:
  - apply:
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: cilium, namespace: kube-system, uid: cilium}
      spec:
        selector: {matchLabels: {app: cilium}}
        template:
          metadata: {labels: {app: cilium}}
          spec: {hostNetwork: true, containers: [{name: agent, image: "cilium:1.16"}]}
      status: {desiredNumberScheduled: 1, currentNumberScheduled: 1, numberReady: 0, numberMisscheduled: 0}
  - apply:
      apiVersion: v1
      kind: Pod
      metadata:
        name: cilium-r1-a
        namespace: kube-system
        labels: {app: cilium, controller-revision-hash: r1}
        ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: cilium, uid: cilium, controller: true}]
      spec: {nodeName: node-1, containers: [{name: agent, image: "cilium:1.16"}]}
      status:
        phase: Running
        conditions: [{type: Ready, status: "False", lastTransitionTime: "2026-09-23T12:00:20Z"}]
        containerStatuses:
          - name: agent
            image: "cilium:1.16"
            imageID: ""
            ready: false
            restartCount: 5
            state: {waiting: {reason: CrashLoopBackOff}}
            lastState: {terminated: {exitCode: 1, finishedAt: "2026-09-23T12:00:20Z"}}
at 30s:
  - {crash: shop/cart, lines: ["Error: connect EHOSTUNREACH 10.96.7.20:6379"]}
  - {crash: bank/ledger, lines: ["dial tcp 10.96.7.21:5432: connect: no route to host"]}
end: 1m30s
expect:
  incidents: [{object: kube-system/cilium, severity: critical, text: It fails on 1 of 1 nodes}]
  pages: [{object: kube-system/cilium}]
  proposals: []
