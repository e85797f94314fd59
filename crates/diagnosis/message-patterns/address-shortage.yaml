# Errors of network plugins without a free IP address: the AWS VPC CNI, host-local (which Flannel,
# kubenet and GKE use), Azure CNI, Calico, Cilium and Whereabouts.

- id: no-free-address
  any:
    - "failed to assign an ip address*"
    - "no ip addresses available"
    - "no available address*"
    - "not enough ips available"
    - "assigned 0 out of"
    - "no ips available"
    - "range is full"
    - "cidr ranges are exhausted"
    - "no more ips available"
    - "could not allocate ip in range"
  matches:
    - 'plugin type="aws-cni" failed (add): add cmd: failed to assign an IP address to container'
    - "failed to allocate for range 0: no IP addresses available in range set: 10.244.1.1-10.244.1.254"
    - "Failed to allocate address: No available addresses"
    - "AllocateIPConfig failed: not enough IPs available, waiting on Azure CNS to allocate more"
    - "failed to request IPv4 addresses: Assigned 0 out of 1 requested IPv4 addresses"
    - "no IPs available in pools: [10.42.0.0/16]"
    - "unable to allocate IP via local cilium agent: [POST /ipam][502] postIpamFailure range is full"
    - "postIpamFailure all pod CIDR ranges are exhausted"
    - "postIpamFailure No more IPs available"
    - "error at storage engine: Could not allocate IP in range: ip: 192.168.2.225 / - 192.168.2.230"
