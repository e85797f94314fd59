# Connections that are refused or get no answer. The address tells which server it is.
# CONTRIBUTING.md describes the keys under "Add a log pattern".

- id: database-port-unreachable
  any: &connection-errors
    - "*refused"
    - "timed out"
    - "i/o timeout"
    - "no route to host"
    - "deadline exceeded"
    - "deadlineexceeded"
  when: databasePort
  cause: DatabaseUnreachable
  reason: It cannot connect to its database.
  advice: Check that the database runs, and its address in the configuration.
  adviser: database
  pt-BR:
    reason: Ele não consegue se conectar ao banco de dados.
    advice: Verifique se o banco de dados está em execução e confira seu endereço na configuração.
  matches:
    - "dial tcp 10.96.0.7:3306: connect: connection refused"
    - "Error: connect ECONNREFUSED 10.96.0.7:5432"
    - "redis.exceptions.TimeoutError: Connection to cache:6379 timed out"
    - "dial tcp 10.96.0.7:5432: i/o timeout"
    - "dial tcp 10.96.0.7:5432: connect: no route to host"
    - "cannot ping db:27017: context deadline exceeded"
    - "rpc error: code = DeadlineExceeded desc = cannot reach db:26257"
  misses:
    - "redis: host=cache:6379 timeout=5000"

- id: api-server-unreachable
  any: *connection-errors
  when: apiServer
  advice: >-
    The pod cannot reach the API server. Check kube-proxy, the network plugin and the firewall of
    its node, and the network policies of its namespace.
  pt-BR:
    advice: >-
      O pod não consegue acessar o servidor de API. Verifique o kube-proxy, o plugin de rede e o
      firewall do nó, e as políticas de rede do namespace.
  matches:
    - 'Get "https://10.96.0.1:443/api/v1/pods": dial tcp 10.96.0.1:443: connect: connection refused'
    - 'Get "https://10.96.0.1:443/version": dial tcp 10.96.0.1:443: i/o timeout'
  misses:
    - 'Get "https://shop.example.com:443/api/v1/cart": dial tcp 192.0.2.7:443: i/o timeout'

- id: connection-failed
  any: *connection-errors
  kind: connection
  matches:
    - "dial tcp 10.96.0.7:7070: connect: connection refused"
    - "Error: connect ECONNREFUSED 10.96.0.7:7070"
