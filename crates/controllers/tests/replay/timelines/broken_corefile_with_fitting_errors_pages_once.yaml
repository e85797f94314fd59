# A typing error in the Corefile breaks the names of the cluster while CoreDNS stays Ready. Only one
# team complains, but the change fits its errors.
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
  - {deployment: shop/stock}
  - deployment: "shop/api, shop/billing, shop/web"
    env: {STOCK_URL: "http://stock.shop.svc.cluster.local:8080"}
at 1m:
  - patch: ConfigMap/kube-system/coredns
    with:
      data:
        Corefile: ".:53 {\n  errors\n  ready\n  kubernetes cluster.locl in-addr.arpa ip6.arpa\n  forward . /etc/resolv.conf\n  cache 30\n  reload\n}\n"
at 1m30s:
  - crash: shop/api
    lines: ["dial tcp: lookup stock.shop.svc.cluster.local on 10.96.0.10:53: no such host"]
  - crash: shop/billing
    lines:
      - "java.net.UnknownHostException: stock.shop.svc.cluster.local: Name or service not known"
  - {crash: shop/web, lines: ["Error: getaddrinfo ENOTFOUND stock.shop.svc.cluster.local"]}
end: 3m40s
expect:
  incidents:
    - {object: kube-system/coredns, at: 1m..3m}
  pages:
    - {object: kube-system/coredns, at: 1m..3m}
  proposals:
    - {object: kube-system/coredns, actions: RevertField}
