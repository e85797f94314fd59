# The network plugin fails on one node. Later, a spot node that shares only that DaemonSet stops.
start:
  - {node: "node-{1..2}"}
  - {node: spot-1, labels: {karpenter.sh/capacity-type: spot}}
  - {deployment: shop/web, nodes: node-1}
  - apply:
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: calico-node, namespace: kube-system, uid: calico}
      spec:
        selector: {matchLabels: {app: calico-node}}
        template: &template1
          metadata: {labels: {app: calico-node}}
          spec: {hostNetwork: true, containers: [{name: agent, image: "calico/node:3.28"}]}
      status:
        desiredNumberScheduled: 3
        currentNumberScheduled: 3
        numberReady: 3
        numberMisscheduled: 0
  - apply:
      apiVersion: apps/v1
      kind: ControllerRevision
      metadata:
        name: calico-node-r1
        namespace: kube-system
        labels: {app: calico-node, controller-revision-hash: r1}
        ownerReferences: &owner
          - {apiVersion: apps/v1, kind: DaemonSet, name: calico-node, uid: calico, controller: true}
      revision: 1
      data: {spec: {template: *template1}}
  - apply:
      apiVersion: v1
      kind: Pod
      metadata:
        name: calico-node-r1-node-1
        namespace: kube-system
        labels: {app: calico-node, controller-revision-hash: r1}
        ownerReferences: *owner
      spec: {nodeName: node-1, containers: [{name: agent, image: "calico/node:3.28"}]}
      status:
        phase: Running
        conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-09-22T12:00:00Z"}]
        containerStatuses:
          - name: agent
            image: "calico/node:3.28"
            imageID: ""
            ready: true
            restartCount: 0
            state: {running: {startedAt: "2026-09-22T12:00:00Z"}}
  - apply:
      apiVersion: v1
      kind: Pod
      metadata:
        name: calico-node-r1-node-2
        namespace: kube-system
        labels: {app: calico-node, controller-revision-hash: r1}
        ownerReferences: *owner
      spec: {nodeName: node-2, containers: [{name: agent, image: "calico/node:3.28"}]}
      status:
        phase: Running
        conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-09-22T12:00:00Z"}]
        containerStatuses:
          - name: agent
            image: "calico/node:3.28"
            imageID: ""
            ready: true
            restartCount: 0
            state: {running: {startedAt: "2026-09-22T12:00:00Z"}}
  - apply:
      apiVersion: v1
      kind: Pod
      metadata:
        name: calico-node-r1-spot-1
        namespace: kube-system
        labels: {app: calico-node, controller-revision-hash: r1}
        ownerReferences: *owner
      spec: {nodeName: spot-1, containers: [{name: agent, image: "calico/node:3.28"}]}
      status:
        phase: Running
        conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-09-22T12:00:00Z"}]
        containerStatuses:
          - name: agent
            image: "calico/node:3.28"
            imageID: ""
            ready: true
            restartCount: 0
            state: {running: {startedAt: "2026-09-22T12:00:00Z"}}
at 1m:
  - patch: Node/node-1
    with:
      status:
        conditions:
          - type: Ready
            status: "False"
            reason: KubeletNotReady
            message: "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady message:Network plugin returns error: cni plugin not initialized"
            lastTransitionTime: "2026-09-23T12:01:00Z"
  - patch: Pod/kube-system/calico-node-r1-node-1
    with:
      status:
        conditions: [{type: Ready, status: "False", lastTransitionTime: "2026-09-23T12:01:00Z"}]
        containerStatuses:
          - name: agent
            image: "calico/node:3.28"
            imageID: ""
            ready: false
            restartCount: 4
            state: {waiting: {reason: CrashLoopBackOff}}
            lastState: {terminated: {exitCode: 1, reason: Error, finishedAt: "2026-09-23T12:01:00Z"}}
  - {patch: DaemonSet/kube-system/calico-node, with: {status: {numberReady: 2}}}
  - {unready: shop/web}
at 4m:
  - {not-ready: spot-1}
  - patch: Pod/kube-system/calico-node-r1-spot-1
    with: {status: {conditions: [{type: Ready, status: "False", lastTransitionTime: "2026-09-23T12:04:00Z"}]}}
at 5m:
  - {delete: "Node/spot-1, Pod/kube-system/calico-node-r1-spot-1"}
end: 6m
expect:
  incidents:
    - {at: 1m..4m, resolved: never}
  pages:
    - {at: 1m..4m, resolved: never}
  proposals: []
