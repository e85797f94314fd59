# Nightly builds take a new base image, which lacks a library. Each program reports that with its
# own path. A static program is released at the same time, and works.
start:
  - {node: "pool-a-{1..2}"}
  - {deployment: "print/labels, stock/counter, fleet/router, mail/digest, edge/static"}
  - patch: "Deployment/print/labels, Deployment/stock/counter, Deployment/fleet/router, Deployment/mail/digest"
    with: {spec: {strategy: {type: Recreate}}}
at 20s:
  - {rollout: print/labels, image: "registry.example.com/labels:20260923-a41f"}
  - crash: print/labels
    revision: 2
    exit: 127
    lines: ["/opt/labels/bin/labeld: error while loading shared libraries: libssl.so.1.1: cannot open shared object file: No such file or directory"]
at 32s:
  - {rollout: edge/static, image: "registry.example.com/static:20260923-77c0"}
  - {rollout: stock/counter, image: "registry.example.com/counter:20260923-09be"}
  - crash: stock/counter
    revision: 2
    exit: 127
    lines: ["./counter: error while loading shared libraries: libssl.so.1.1: cannot open shared object file: No such file or directory"]
at 50s:
  - {rollout: fleet/router, image: "registry.example.com/router:20260923-d3d3"}
  - crash: fleet/router
    revision: 2
    exit: 127
    lines: ["/usr/local/bin/route-server: error while loading shared libraries: libssl.so.1.1: cannot open shared object file: No such file or directory"]
at 1m25s:
  - {rollout: mail/digest, image: "registry.example.com/digest:20260923-5e12"}
  - crash: mail/digest
    revision: 2
    exit: 127
    lines: ["digest: error while loading shared libraries: libssl.so.1.1: cannot open shared object file: No such file or directory"]
end: 2m30s
expect:
  incidents:
    - {kind: Change, cause: SharedChange, text: 4 workloads, resolved: never}
    - {object: print/labels, text: superseded}
  pages:
    - {at: 20s..2m20s}
  proposals:
    - {object: "print/labels, stock/counter, fleet/router, mail/digest", count: 4, state: WaitingForApproval}
    - {object: print/labels, state: Withdrawn}
