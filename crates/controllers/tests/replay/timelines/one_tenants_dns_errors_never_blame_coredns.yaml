# Two workloads of one team crash with DNS timeouts. CoreDNS is healthy and unchanged, and the other
# teams serve.
start:
  - {node: "node-{1..3}"}
  - apply:
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: coredns, namespace: kube-system}
      data:
        Corefile: ".:53 {\n  errors\n  ready\n  kubernetes cluster.local in-addr.arpa ip6.arpa\n  forward . /etc/resolv.conf\n  cache 30\n  reload\n}\n"
  - {deployment: kube-system/coredns, replicas: 2}
  - patch: Deployment/kube-system/coredns
    with:
      metadata: {labels: {k8s-app: kube-dns}}
      spec:
        template:
          metadata: {labels: {k8s-app: kube-dns}}
          spec:
            containers:
              - name: app
                image: "registry.k8s.io/coredns/coredns:v1.11.3"
                ports: [{containerPort: 8080, protocol: TCP}, {containerPort: 53, protocol: UDP}]
                readinessProbe: {httpGet: {path: "/healthz", port: 8080}, periodSeconds: 10}
                volumeMounts: [{name: config, mountPath: "/etc/coredns"}]
            volumes: [{name: config, configMap: {name: coredns}}]
  - {delete: Service/kube-system/coredns}
  - apply:
      apiVersion: v1
      kind: Service
      metadata: {name: kube-dns, namespace: kube-system, labels: {k8s-app: kube-dns}}
      spec:
        clusterIP: "10.96.0.10"
        selector: {k8s-app: kube-dns}
        ports: [{port: 53, targetPort: 53, protocol: UDP}]
  - {deployment: "games/store, games/lobby, team-{1..3}/api"}
  - log: "team-{1..3}/api"
    every: 1s
    lines: ['{"method":"GET","path":"/items","status":200,"duration_ms":12}']
at 1m:
  - crash: games/store
    lines:
      - "dial tcp: lookup pay.example.com on 10.96.0.10:53: read udp 10.244.1.7:41822->10.96.0.10:53: i/o timeout"
  - {crash: games/lobby, lines: ["Error: getaddrinfo EAI_AGAIN scores.example.net"]}
end: 3m20s
expect:
  incidents:
    - {object: games/lobby, at: 1m..2m}
  pages:
    - {object: games/lobby, at: 1m..2m}
  proposals: []
