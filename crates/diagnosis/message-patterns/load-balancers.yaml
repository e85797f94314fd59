# Errors of the controllers of load balancers.

- id: no-free-address
  any: ["no available ips", "no ips available", "*pool*"]
  advice: Add free addresses to the address pool of the load balancer, or release one.
  pt-BR:
    advice: Adicione endereços livres ao pool de endereços do balanceador de carga ou libere um.
  matches:
    - 'Failed to allocate IP for "shop/web": no available IPs'
    - "no IPs available for the service"
    - "There are no enabled CiliumLoadBalancerIPPools that match this service"

- id: quota
  any: ["*quota*", "toomanyloadbalancers", "limitreached", "limit exceeded"]
  advice: Raise the quota at the cloud provider, or delete load balancers that are not used.
  pt-BR:
    advice: Aumente a cota no provedor de nuvem ou exclua os balanceadores de carga sem uso.
  matches:
    - "googleapi: Error 403: QUOTA_EXCEEDED"
    - "TooManyLoadBalancers: the account has its maximum number of load balancers"
    - 'Code="PublicIPCountLimitReached"'
    - "Error syncing load balancer: limit exceeded"

- id: denied
  any: ["accessdenied", "not authorized", "authorizationfailed", "*permission*", "forbidden"]
  advice: >-
    If this has worked before, find out what has changed, and do not widen any rights. Grant the
    load balancer controller the permission named in the error only if it has never had it.
  pt-BR:
    advice: >-
      Se isso já funcionou, descubra o que mudou e não amplie nenhuma permissão. Conceda ao
      controlador do balanceador de carga a permissão citada no erro somente se ele nunca a teve.
  matches:
    - "AccessDenied: User is not authorized to perform: elasticloadbalancing:CreateLoadBalancer"
    - 'Code="LinkedAuthorizationFailed"'
    - "googleapi: Error 403: Required 'compute.firewalls.create' permission, forbidden"

- id: subnets
  any: ["*subnet*"]
  advice: Tag the subnets for load balancers, or name them in the annotations of the Service.
  pt-BR:
    advice: >-
      Marque as sub-redes com as tags para balanceadores de carga ou indique-as nas anotações do
      Service.
  matches:
    - "could not find any suitable subnets for creating the ELB"
