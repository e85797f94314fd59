# The API server, nodes and add-ons.
# developers/recipes.md#add-a-log-pattern describes the keys.

- id: kind-not-installed
  any: ["no matches for kind", "if kind is a crd, it should be installed"]
  advice: >-
    Install the CustomResourceDefinition of this kind, in the version that the application requests.
  pt-BR:
    advice: Instale a CustomResourceDefinition desse tipo, na versão que a aplicação solicita.
  matches:
    - ERROR no matches for kind "Certificate" in version "cert-manager.io/v1"
    - ERROR controller-runtime.source if kind is a CRD, it should be installed before calling Start

- id: api-not-served
  any: ["the server could not find the requested resource"]
  advice: >-
    The API server does not serve this API. Install the CustomResourceDefinition or add-on that
    provides it, or use an application version that supports this Kubernetes release.
  pt-BR:
    advice: >-
      O servidor de API não tem essa API. Instale a CustomResourceDefinition ou o complemento que a
      fornece, ou use uma versão da aplicação compatível com a do Kubernetes.
  matches:
    - "failed to list *v1.Certificate: the server could not find the requested resource"

- id: iptables-denied
  any: ["unable to initialize table", "can't initialize iptables table"]
  advice: >-
    Load the iptables kernel modules on the node. Give the container the NET_ADMIN capability only
    if it is meant to change the network. With a service mesh, its CNI plugin can replace this
    container.
  adviser: iptables
  pt-BR:
    advice: >-
      Carregue os módulos de kernel do iptables no nó. Dê ao contêiner a capability NET_ADMIN
      somente se ele deve alterar a rede. Com um service mesh, o plugin CNI dele pode substituir
      este contêiner.
  matches:
    - "iptables-restore v1.8.7 (legacy): iptables-restore: unable to initialize table 'nat'"
    - "iptables v1.8.7 (legacy): can't initialize iptables table `nat': Table does not exist (do you need to insmod?)"

- id: pod-cidr-missing
  any: ["pod cidr not assigned"]
  advice: >-
    The node has no podCIDR. Run the controller manager with --allocate-node-cidrs and
    --cluster-cidr.
  pt-BR:
    advice: >-
      O nó não tem podCIDR. Execute o controller manager com --allocate-node-cidrs e --cluster-cidr.
  matches:
    - 'Error registering network: failed to acquire lease: node "one" pod cidr not assigned'

- id: lease-lost
  any: ["leader election lost", "leaderelection lost", "failed to renew lease"]
  advice: >-
    The application cannot renew its Lease in time. Check the API server's latency and the
    container's CPU limit, or increase the lease duration.
  pt-BR:
    advice: >-
      A aplicação não consegue renovar seu Lease a tempo. Verifique a latência do servidor de API e
      o limite de CPU do contêiner, ou aumente a duração do Lease.
  matches:
    - 'ERROR setup problem running manager {"error": "leader election lost"}'
    - F0101 11:58:40.000000 1 server.go:215] leaderelection lost
    - "E0101 11:58:40.000000 1 leaderelection.go:285] failed to renew lease shop/operator"

- id: service-link-disturbs
  any: ["port is deprecated. please use"]
  advice: >-
    The kubelet sets environment variables for each Service in the namespace, and they conflict with
    the application's settings. Set enableServiceLinks: false in the pod template.
  pt-BR:
    advice: >-
      O kubelet define variáveis para cada Service do namespace, e elas interferem na aplicação.
      Defina enableServiceLinks: false no template do pod.
  matches:
    - port is deprecated. Please use KAFKA_ADVERTISED_LISTENERS instead.

- id: token-not-mounted
  any:
    - "serviceaccount/token: no such file"
    - "try setting kubernetes_master"
    - "service token file does not exist"
  advice: >-
    The pod has no service account token. Set automountServiceAccountToken to true only if the
    program is meant to call the API server.
  adviser: token
  pt-BR:
    advice: >-
      O pod não tem o token da sua conta de serviço. Defina automountServiceAccountToken como true
      somente se o programa deve chamar o servidor de API.
  matches:
    - "open /var/run/secrets/kubernetes.io/serviceaccount/token: no such file or directory"
    - "invalid configuration: no configuration has been provided, try setting KUBERNETES_MASTER environment variable"
    - "kubernetes.config.config_exception.ConfigException: Service token file does not exist."

- id: bgp-not-established
  any: ["bgp not established"]
  advice: >-
    Check that TCP port 179 is open between the nodes, and that Calico has detected the right
    address of this node. If not, select the interface with IP_AUTODETECTION_METHOD.
  pt-BR:
    advice: >-
      Verifique se a porta TCP 179 está aberta entre os nós e se o Calico detectou o endereço certo
      deste nó. Se não, selecione a interface com IP_AUTODETECTION_METHOD.
  matches:
    - "calico/node is not ready: BIRD is not ready: BGP not established with 10.0.0.2"

- id: flannel-range-differs
  any: ["flannel net config doesn't contain"]
  advice: Set Network in the Flannel configuration to the same range as the cluster's pod network.
  pt-BR:
    advice: Use a mesma faixa na rede de pods do cluster e em Network na configuração do Flannel.
  matches:
    - 'Error registering network: failed to acquire lease: subnet "10.244.0.0/16" specified in the flannel net config doesn''t contain "10.42.0.0/24" PodCIDR'

- id: br-netfilter-missing
  any: ["failed to check br_netfilter"]
  advice: Load the kernel module br_netfilter on the node, and add it to /etc/modules-load.d.
  pt-BR:
    advice: Carregue o módulo de kernel br_netfilter no nó e adicione-o a /etc/modules-load.d.
  matches:
    - "Failed to check br_netfilter: stat /proc/sys/net/bridge/bridge-nf-call-iptables: no such file or directory"

- id: etcd-quota-reached
  any: ["mvcc: database space exceeded"]
  advice: The etcd database has reached its quota. Compact and defragment it, then disarm the alarm.
  pt-BR:
    advice: >-
      O banco de dados do etcd atingiu sua cota. Compacte-o, desfragmente-o e depois desarme o
      alarme.
  matches:
    - "etcdserver: mvcc: database space exceeded"

- id: docker-socket-missing
  any: ["docker.sock"]
  advice: >-
    Most nodes run containerd and have no Docker socket. Use the container runtime's socket, or
    build with BuildKit or a Docker sidecar.
  pt-BR:
    advice: >-
      A maioria dos nós usa containerd e não tem o socket do Docker. Use o socket do runtime deles,
      ou faça o build com BuildKit ou com um sidecar do Docker.
  matches:
    - Cannot connect to the Docker daemon at unix:///var/run/docker.sock. Is the docker daemon running?

- id: network-change-denied
  any: ["rtnetlink answers: operation not permitted"]
  advice: >-
    Give the container the NET_ADMIN capability, and run it as root, only if it is meant to change
    the network.
  pt-BR:
    advice: >-
      Dê ao contêiner a capability NET_ADMIN e execute-o como root somente se ele deve alterar a
      rede.
  matches:
    - "RTNETLINK answers: Operation not permitted"

- id: variable-not-text
  any: ["string field contains invalid utf-8"]
  advice: >-
    An environment variable contains binary data. Store text in its Secret, or mount the value as a
    file.
  pt-BR:
    advice: Uma variável tem dados binários. Armazene texto no Secret ou monte o valor como arquivo.
  matches:
    - "grpc: error while marshaling: string field contains invalid UTF-8"

- id: mount-not-shared
  any: ["is not a shared mount", "is not a shared or slave mount"]
  advice: Remove mountPropagation, or run mount --make-rshared for this path on the node.
  pt-BR:
    advice: Remova mountPropagation ou execute mount --make-rshared para esse caminho no nó.
  matches:
    - path /var/lib/kubelet is mounted on / but it is not a shared mount
    - path "/" is mounted on "/" but it is not a shared or slave mount
