# A release of the DNS cache on each node stays ready, but answers nothing. The programs on the nodes
# that it has reached crash, each with its own words and its own host.
start:
  - {node: "pool-a-{1..3}"}
  - {deployment: "tax/filing, shop/basket", nodes: pool-a-1}
  - {deployment: "news/feed, iot/ingest", nodes: pool-a-2}
  - {deployment: "wiki/pages", nodes: pool-a-3}
  - apply:
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: resolver, namespace: platform, uid: resolver}
      spec:
        selector: {matchLabels: {app: resolver}}
        template: &first
          metadata: {labels: {app: resolver}}
          spec: {hostNetwork: true, containers: &old [{name: cache, image: "registry.k8s.io/dns/k8s-dns-node-cache:1.23.1"}]}
      status: {desiredNumberScheduled: 3, currentNumberScheduled: 3, numberReady: 3, numberMisscheduled: 0}
  - apply:
      apiVersion: apps/v1
      kind: ControllerRevision
      metadata:
        name: resolver-h1
        namespace: platform
        labels: {app: resolver, controller-revision-hash: h1}
        ownerReferences: &owner [{apiVersion: apps/v1, kind: DaemonSet, name: resolver, uid: resolver, controller: true}]
      revision: 1
      data: {spec: {template: *first}}
  - apply:
      apiVersion: v1
      kind: Pod
      metadata: {name: resolver-11, namespace: platform, labels: {app: resolver, controller-revision-hash: h1}, ownerReferences: *owner}
      spec: {nodeName: pool-a-1, containers: *old}
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-09-22T12:00:00Z"}]}
  - apply:
      apiVersion: v1
      kind: Pod
      metadata: {name: resolver-12, namespace: platform, labels: {app: resolver, controller-revision-hash: h1}, ownerReferences: *owner}
      spec: {nodeName: pool-a-2, containers: *old}
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-09-22T12:00:00Z"}]}
  - apply:
      apiVersion: v1
      kind: Pod
      metadata: {name: resolver-13, namespace: platform, labels: {app: resolver, controller-revision-hash: h1}, ownerReferences: *owner}
      spec: {nodeName: pool-a-3, containers: *old}
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-09-22T12:00:00Z"}]}
at 20s:
  - patch: DaemonSet/platform/resolver
    with:
      spec:
        template: &second
          metadata: {labels: {app: resolver}}
          spec: {hostNetwork: true, containers: &new [{name: cache, image: "registry.k8s.io/dns/k8s-dns-node-cache:1.24.0"}]}
  - apply:
      apiVersion: apps/v1
      kind: ControllerRevision
      metadata: {name: resolver-h2, namespace: platform, labels: {app: resolver, controller-revision-hash: h2}, ownerReferences: *owner}
      revision: 2
      data: {spec: {template: *second}}
  - {delete: Pod/platform/resolver-11}
  - apply:
      apiVersion: v1
      kind: Pod
      metadata: {name: resolver-21, namespace: platform, labels: {app: resolver, controller-revision-hash: h2}, ownerReferences: *owner}
      spec: {nodeName: pool-a-1, containers: *new}
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-09-23T12:00:20Z"}]}
at 28s:
  - {crash: tax/filing, lines: ["java.net.UnknownHostException: api.tax.example.org: Temporary failure in name resolution"]}
  - {crash: shop/basket, lines: ["Error: getaddrinfo EAI_AGAIN pay.example.net"]}
at 55s:
  - {delete: Pod/platform/resolver-12}
  - apply:
      apiVersion: v1
      kind: Pod
      metadata: {name: resolver-22, namespace: platform, labels: {app: resolver, controller-revision-hash: h2}, ownerReferences: *owner}
      spec: {nodeName: pool-a-2, containers: *new}
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-09-23T12:00:55Z"}]}
at 1m3s:
  - {crash: news/feed, lines: ["socket.gaierror: [Errno -3] Temporary failure in name resolution"]}
  - {crash: iot/ingest, lines: ["dial tcp: lookup mqtt.example.com on 169.254.20.10:53: read udp 10.8.1.9:41233->169.254.20.10:53: i/o timeout"]}
end: 1m40s
expect:
  incidents:
    - {object: platform/resolver, text: 2 of 3 nodes}
  pages:
    - {object: platform/resolver, at: 28s..1m30s}
  proposals:
    - {object: platform/resolver, state: WaitingForApproval}
