# The second node takes the last replica while the successor of the first one starts.
start:
  - {node: "spot-{1..3}", labels: {karpenter.sh/capacity-type: spot}}
  - {deployment: media/encoder, replicas: 2, startup: 3m}
at 30s:
  - {drain: spot-1}
at 1m:
  - {delete: Node/spot-1}
  - {not-ready: spot-2}
at 3m:
  - {delete: Node/spot-2}
end: 6m20s
expect:
  incidents: []
  pages: []
  proposals: []
