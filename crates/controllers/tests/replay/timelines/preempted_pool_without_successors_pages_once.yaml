# The nodes of a pool are preempted one after the other, without a drain, and no new one comes.
start:
  - {node: "gke-main-{1..2}", labels: {cloud.google.com/gke-nodepool: main}}
  - {node: "gke-burst-{1..3}", labels: {cloud.google.com/gke-nodepool: burst, cloud.google.com/gke-spot: "true"}}
  - {deployment: "video/transcode, video/thumbs, ml/ranker, search/suggest", nodes: "gke-burst-{1..3}"}
  - patch: "Deployment/video/transcode, Deployment/video/thumbs, Deployment/ml/ranker, Deployment/search/suggest"
    with: {spec: {template: {spec: {nodeSelector: {cloud.google.com/gke-nodepool: burst}}}}}
  - {deployment: search/query, replicas: 2, nodes: "gke-main-{1..2}"}
at 10s:
  - {not-ready: gke-burst-1}
at 25s:
  - {not-ready: "gke-burst-{2..3}"}
  - {rollout: search/query, image: "ghcr.io/acme/query:77"}
at 45s:
  - {delete: Node/gke-burst-1}
at 1m:
  - {delete: "Node/gke-burst-{2..3}"}
end: 2m
expect:
  incidents:
    - {object: burst, resolved: never}
  pages:
    - {object: burst, at: 10s..2m}
  proposals: []
