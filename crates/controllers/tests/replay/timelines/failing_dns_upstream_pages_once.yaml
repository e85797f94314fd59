# The cluster DNS stays ready. Its clients have their own words for a failed lookup.
start:
  - node: node-1
  - deployment: kube-system/coredns
  - patch: Service/kube-system/coredns
    with: {spec: {ports: [{name: dns, port: 53, targetPort: 8080}]}}
  - deployment: shop/cart, bank/ledger, zoo/tickets
at 1m:
  - log: kube-system/coredns
    every: 1s
    lines: ["[ERROR] plugin/errors: 2 pay.example.org. A: read udp 10.1.0.5:41234->192.0.2.53:53: i/o timeout"]
at 1m40s:
  - {crash: shop/cart, lines: ["FATAL rpc error: name resolver error: no addresses"]}
  - {crash: bank/ledger, lines: ["FATAL IO Error: Unknown host specified"]}
at 2m:
  - {crash: zoo/tickets, lines: ["FATAL transport error: nxdomain"]}
end: 3m20s
expect:
  incidents: [{object: kube-system/coredns, cause: DNSResolutionFailed}]
  pages: [{object: kube-system/coredns}]
  proposals: []
