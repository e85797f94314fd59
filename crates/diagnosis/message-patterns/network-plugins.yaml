# Errors that a restart of the network plugin does not end.

- id: old-bridge
  any: ["already has an ip address different"]
  advice: >-
    The node still has the bridge of an earlier pod network. Drain the node, then delete the bridge
    or reboot.
  pt-BR:
    advice: >-
      O nó manteve a bridge de uma rede de pods anterior. Drene-o e depois exclua a bridge ou
      reinicie a máquina.
  matches:
    - 'failed to set bridge addr: "cni0" already has an IP address different from 10.244.1.1/24'

- id: missing-program
  any: ["failed to find plugin*"]
  advice: >-
    Install the CNI plugin named in the error on the node, or remove its configuration from
    /etc/cni/net.d.
  pt-BR:
    advice: Instale no nó o programa CNI citado no erro ou remova sua configuração de /etc/cni/net.d.
  matches:
    - 'failed to find plugin "flannel" in path [/opt/cni/bin]'
