# The pods of each node that a release of the network plugin reaches stop answering their probes.
# The clients of a gateway try again, which looks like an overload.
start:
  - {node: "node-{1..3}"}
  - {deployment: "team-{1..2}/web", nodes: node-1}
  - {deployment: "team-{3..4}/web", nodes: node-2}
  - {deployment: "team-{5..6}/web", nodes: node-3}
  - {deployment: edge/gateway, nodes: node-2}
  - {log: edge/gateway, every: 1s, lines: [GET /a 200 8.412 ms - 148]}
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
        name: calico-node-r1-node-3
        namespace: kube-system
        labels: {app: calico-node, controller-revision-hash: r1}
        ownerReferences: *owner
      spec: {nodeName: node-3, containers: [{name: agent, image: "calico/node:3.28"}]}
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
  - apply:
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: calico-node, namespace: kube-system, uid: calico}
      spec:
        selector: {matchLabels: {app: calico-node}}
        template: &template2
          metadata: {labels: {app: calico-node}}
          spec: {hostNetwork: true, containers: [{name: agent, image: "calico/node:3.29"}]}
      status:
        desiredNumberScheduled: 3
        currentNumberScheduled: 3
        numberReady: 3
        numberMisscheduled: 0
  - apply:
      apiVersion: apps/v1
      kind: ControllerRevision
      metadata:
        name: calico-node-r2
        namespace: kube-system
        labels: {app: calico-node, controller-revision-hash: r2}
        ownerReferences: *owner
      revision: 2
      data: {spec: {template: *template2}}
  - {delete: Pod/kube-system/calico-node-r1-node-1}
  - apply:
      apiVersion: v1
      kind: Pod
      metadata:
        name: calico-node-r2-node-1
        namespace: kube-system
        labels: {app: calico-node, controller-revision-hash: r2}
        ownerReferences: *owner
      spec: {nodeName: node-1, containers: [{name: agent, image: "calico/node:3.29"}]}
      status:
        phase: Running
        conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-09-23T12:01:00Z"}]
        containerStatuses:
          - name: agent
            image: "calico/node:3.29"
            imageID: ""
            ready: true
            restartCount: 0
            state: {running: {startedAt: "2026-09-23T12:01:00Z"}}
at 1m10s:
  - unready: "team-{1..2}/web"
    message: 'Get "http://10.244.1.7:8080/ready": context deadline exceeded (Client.Timeout exceeded while awaiting headers)'
at 2m:
  - {delete: Pod/kube-system/calico-node-r1-node-2}
  - apply:
      apiVersion: v1
      kind: Pod
      metadata:
        name: calico-node-r2-node-2
        namespace: kube-system
        labels: {app: calico-node, controller-revision-hash: r2}
        ownerReferences: *owner
      spec: {nodeName: node-2, containers: [{name: agent, image: "calico/node:3.29"}]}
      status:
        phase: Running
        conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-09-23T12:02:00Z"}]
        containerStatuses:
          - name: agent
            image: "calico/node:3.29"
            imageID: ""
            ready: true
            restartCount: 0
            state: {running: {startedAt: "2026-09-23T12:02:00Z"}}
at 2m10s:
  - {log: edge/gateway, every: 1s, instead: true, lines: [&slow GET /a 504 5000.0 ms - 148, *slow, *slow, *slow, *slow]}
  - unready: "team-{3..4}/web"
    message: 'Get "http://10.244.1.7:8080/ready": context deadline exceeded (Client.Timeout exceeded while awaiting headers)'
end: 4m
expect:
  incidents:
    - {object: kube-system/calico-node, text: 2 of 3 nodes}
  pages:
    - {object: kube-system/calico-node, at: 1m10s..3m}
  proposals:
    - {object: kube-system/calico-node, state: WaitingForApproval}
