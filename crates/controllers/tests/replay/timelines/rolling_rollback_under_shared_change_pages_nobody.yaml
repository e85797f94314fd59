# The new pods serve before they crash. One team rolls back, and its broken pod stays until the
# former version is ready. The other team keeps its proposal.
start:
  - {node: node-1}
  - {deployment: "print/labels, stock/counter", startup: 15s}
at 5s:
  - {rollout: print/labels, image: "registry.example.com/labels:2"}
  - {rollout: stock/counter, image: "registry.example.com/counter:7"}
at 40s:
  - crash: "print/labels, stock/counter"
    revision: 2
    exit: 127
    lines: ["app: error while loading shared libraries: libssl.so.1.1: cannot open shared object file: No such file or directory"]
at 1m10s:
  - {approve: print/labels}
end: 1m40s
expect:
  incidents:
    - {kind: Change, cause: SharedChange, resolved: never}
  pages:
    - {at: 40s..1m}
  proposals:
    - {object: print/labels, state: Verifying}
    - {object: stock/counter, state: WaitingForApproval}
