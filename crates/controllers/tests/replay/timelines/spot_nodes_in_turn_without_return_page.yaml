# The second node takes the last replica, and no other becomes ready.
start:
  - {node: "spot-{1..3}", labels: {karpenter.sh/capacity-type: spot}}
  - {deployment: media/encoder, replicas: 2, startup: 3m}
at 30s:
  - {drain: spot-1}
at 1m:
  - {delete: Node/spot-1}
  - {not-ready: spot-2}
  - {unready: media/encoder}
end: 5m20s
expect:
  incidents:
    - {object: spot-2}
  pages:
    - {object: spot-2, at: 4m50s..5m10s, text: last replica of Deployment media/encoder}
  proposals: []
