# `lab/model` continues the alert of its drained node. The loss of the pool's last node is another
# outage, which must ring although that alert is acknowledged in the pager.
start:
  - node: node-1
  - {node: "big-{1..2}", labels: {cloud.google.com/gke-nodepool: big}}
  - {deployment: lab/model, replicas: 2, nodes: big-1}
  - {deployment: "shop/web, bank/ledger, pay/api", nodes: big-2}
  - patch: Deployment/lab/model, Deployment/shop/web, Deployment/bank/ledger, Deployment/pay/api
    with: {spec: {template: {spec: {nodeSelector: {cloud.google.com/gke-nodepool: big}}}}}
at 10s:
  - {patch: Node/big-2, with: {metadata: {annotations: {replay/refusal: Insufficient cpu}}}}
at 30s:
  - drain: big-1
at 2m:
  - {in-pager: big-1, does: acknowledge}
at 2m30s:
  - delete: Node/big-1
at 5m:
  - delete: Node/big-2
end: 6m
expect:
  incidents:
    - {object: big-1, stage: Resolved}
    - {object: lab/model, stage: Resolved}
    - {kind: NodePool, stage: Broken}
  pages:
    - {object: big-1, root: lab/model}
    - {object: big, at: 5m..5m30s, resolved: never}
  proposals: [{object: big-1}]
