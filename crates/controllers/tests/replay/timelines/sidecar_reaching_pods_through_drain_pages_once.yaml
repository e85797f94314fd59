# Nobody releases. A drain replaces the pods, which then get the broken version of the sidecar.
start:
  - {node: "pool-a-{1..3}"}
  - {deployment: linkerd/linkerd-proxy-injector, nodes: pool-a-3, image: "cr.l5d.io/linkerd/controller:edge-26.8.1"}
  - {deployment: &meshed "travel/booking, travel/fares, crm/contacts, docs/render", nodes: pool-a-1}
  - {deployment: crm/export, nodes: pool-a-2}
  - {inject: *meshed, image: "cr.l5d.io/linkerd/proxy:edge-26.8.1"}
at 10s:
  - {rollout: linkerd/linkerd-proxy-injector, image: "cr.l5d.io/linkerd/controller:edge-26.9.2"}
  - {inject: *meshed, image: "cr.l5d.io/linkerd/proxy:edge-26.9.2", crashes: true}
at 40s:
  - {rollout: crm/export, image: "ghcr.io/acme/export:12"}
at 1m:
  - {drain: pool-a-1}
end: 1m30s
expect:
  incidents:
    - {kind: Change, cause: SharedChange, text: edge-26.9.2}
  pages:
    - {at: 1m..1m20s}
  proposals: []
