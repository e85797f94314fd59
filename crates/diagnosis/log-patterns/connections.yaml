# The ways in which a connection fails. Rules ask `built_in::connection_fault`, and keep no words of
# their own. The advice applies if the objects behind the address tell nothing.
# developers/recipes.md#add-a-log-pattern describes the keys.

- id: database-port-unreachable
  anyConnectionError: true
  when: databasePort
  cause: DatabaseUnreachable
  reason: It cannot connect to its database.
  advice: Check that the database is running, and that its address in the configuration is correct.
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
    - "Error: connect ETIMEDOUT 10.96.0.7:5432"
    - "Error: connect EHOSTUNREACH 10.96.0.7:5432"
  misses:
    - "redis: host=cache:6379 timeout=5000"

- id: api-server-unreachable
  anyConnectionError: true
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

- id: dns-server-fails
  any: ["server misbehaving", "*servfail", "eai_again", "could not be resolved (110", "could not be resolved (2:"]
  kind: connection
  fault: unansweredLookup
  advice: DNS is not responding. Check the pods of the cluster DNS and their upstream servers.
  pt-BR:
    advice: O DNS não responde. Verifique os pods do DNS do cluster e seus servidores upstream.
  matches:
    - "lookup cart on 10.96.0.10:53: server misbehaving"
    - "Error: queryA ESERVFAIL cart"
    - "Error: EAI_AGAIN cart"
    - "[error] 7#7: *12 cart.shop could not be resolved (110: Operation timed out)"
    - "[error] 7#7: *12 cart.shop could not be resolved (2: Server failure)"

- id: connection-refused
  any: ["*refused*"]
  with: ["*conn*"]
  unless: ["access_refused"]
  kind: connection
  fault: refused
  advice: >-
    Nothing is listening at the address in the error. Check that the server is running, and that the
    configured host and port are correct.
  pt-BR:
    advice: >-
      Nada escuta no endereço citado no erro. Verifique se esse servidor está em execução e se o
      host e a porta da configuração são os dele.
  matches:
    - "dial tcp 10.96.0.7:7070: connect: connection refused"
    - "Error: connect ECONNREFUSED 10.96.0.7:7070"
    - "ConnectionRefusedError: [Errno 111] Connect call failed ('10.96.0.7', 7070)"
    - "java.net.ConnectException: Connection refused"
    - "SocketException (10061): No connection could be made because the target machine actively refused it."
    - "Errno::ECONNREFUSED (Failed to open TCP connection to cart:7070)"
    - "Os { code: 111, kind: ConnectionRefused }"
    - "connect() failed (111: Connection refused) while connecting to upstream"
  misses:
    - "ERROR the bank refused the card"

- id: connection-refused-by-number
  any: ["connect error: 111", "curl: (7)", "curl error 7"]
  unless: ["no route to host", "unreachable", "timed out"]
  kind: connection
  fault: refused
  advice: >-
    Nothing is listening at the address in the error. Check that the server is running, and that the
    configured host and port are correct.
  pt-BR:
    advice: >-
      Nada escuta no endereço citado no erro. Verifique se esse servidor está em execução e se o
      host e a porta da configuração são os dele.
  matches:
    - "upstream connect error, transport failure reason: delayed connect error: 111"
    - "curl: (7) Failed to connect to cart port 7070 after 2 ms: Couldn't connect to server"
    - 'GuzzleHttp\Exception\ConnectException: cURL error 7: Failed to connect to cart port 7070'

- id: host-unreachable
  any:
    - "no route to host"
    - "ehostunreach"
    - "enetunreach"
    - "network is unreachable"
    - "host is unreachable"
    - "noroutetohostexception"
    - "hostunreachable"
    - "connect error: 113"
  kind: connection
  fault: unreachable
  advice: >-
    There is no route to the address in the error. Check that the address is still in use, then
    check the routes and firewalls in between.
  pt-BR:
    advice: >-
      A rede não tem caminho até o endereço citado no erro. Verifique se o endereço ainda está em
      uso e depois as rotas e os firewalls no caminho.
  matches:
    - "dial tcp 10.96.0.7:7070: connect: no route to host"
    - "Error: connect EHOSTUNREACH 10.96.0.7:7070"
    - "Errno::ENETUNREACH (Failed to open TCP connection to cart:7070)"
    - "OSError: [Errno 101] Network is unreachable"
    - "connect() failed (113: Host is unreachable) while connecting to upstream"
    - "java.net.NoRouteToHostException"
    - "Os { code: 113, kind: HostUnreachable }"
    - "upstream connect error, transport failure reason: delayed connect error: 113"

- id: connect-timed-out
  any:
    - "i/o timeout"
    - "connect etimedout"
    - "connect timed out"
    - "connection timed out"
    - "connecttimeouterror"
    - "connecttimeoutexception"
    - "net::opentimeout"
    - "while waiting for connection"
    - "reset reason: connection timeout"
  unless: ["while reading"]
  kind: connection
  fault: connectTimeout
  advice: >-
    The connection is timing out. Check the server's host name and port, that it is running, and the
    network policies and firewalls in between.
  pt-BR:
    advice: >-
      O servidor não responde antes do tempo limite. Verifique o nome do host e a porta, se ele está
      em execução, e as políticas de rede e os firewalls no caminho.
  matches:
    - "dial tcp 10.96.0.7:7070: i/o timeout"
    - "Error: connect ETIMEDOUT 10.96.0.7:7070"
    - "java.net.SocketTimeoutException: Connect timed out"
    - "upstream timed out (110: Connection timed out) while connecting to upstream"
    - "urllib3.exceptions.ConnectTimeoutError: cart:7070"
    - "io.netty.channel.ConnectTimeoutException: cart/10.96.0.7:7070"
    - "Net::OpenTimeout (execution expired)"
    - "net/http: request canceled while waiting for connection"
    - "upstream connect error or disconnect/reset before headers. reset reason: connection timeout"

- id: response-timed-out
  any:
    - "timed out"
    - "i/o timeout"
    - "etimedout"
    - "esockettimedout"
    - "deadline exceeded"
    - "deadlineexceeded"
    - "deadline_exceeded"
    - "client.timeout exceeded"
    - "net::readtimeout"
    - "httpclient.timeout of"
    - "upstream request timeout"
  unless:
    - "waiting for the condition"
    - "timed out progressing"
    - "progressdeadlineexceeded"
    - "specified deadline"
  kind: connection
  fault: responseTimeout
  advice: >-
    An upstream server is not responding in time. Check that server's load and log. Raise the
    timeout only if the call is slow by design.
  pt-BR:
    advice: >-
      Um servidor que ele chama não responde a tempo. Verifique a carga e o log desse servidor. Só
      aumente o tempo limite se a chamada for lenta por natureza.
  matches:
    - "upstream timed out (110: Connection timed out) while reading response header from upstream"
    - "cURL error 28: Operation timed out after 5001 milliseconds"
    - "error while reading the response: i/o timeout"
    - "Error: read ETIMEDOUT"
    - "Error: ESOCKETTIMEDOUT"
    - 'Post "http://cart:7070/items": context deadline exceeded'
    - "rpc error: code = DeadlineExceeded"
    - "io.grpc.StatusRuntimeException: DEADLINE_EXCEEDED"
    - "net/http: request canceled (Client.Timeout exceeded while awaiting headers)"
    - "Net::ReadTimeout with #<TCPSocket:(closed)>"
    - "The request was canceled due to the configured HttpClient.Timeout of 100 seconds elapsing."
    - "ERROR cart: upstream request timeout"
  misses:
    - "timed out waiting for the condition"

- id: name-unresolved
  any:
    - "not resolve"
    - "not be resolved"
    - "name resolution"
    - "unknown host"
    - "enotfound"
    - "nxdomain"
  unless: ["placeholder"]
  kind: connection
  fault: unresolved
  matches:
    - "ERROR cannot reach the broker: could not resolve cart"
    - "cart could not be resolved (3: Host not found)"
    - "ERROR name resolution has failed for cart"
    - "ping: unknown host cart"
    - "Error: queryA ENOTFOUND cart"
    - "ERROR cart.shop.svc: NXDOMAIN"

- id: connection-lost
  any:
    - "connection reset"
    - "econnreset"
    - "broken pipe"
    - "epipe"
    - "hang up"
    - "prematurely closed"
    - "closed the connection"
    - "remotedisconnected"
    - "forcibly closed"
    - "gone away"
    - "connection lost"
    - "lost connection"
    - "connection termination"
    - "empty reply from server"
  kind: connection
  fault: lost
  advice: >-
    The peer has closed the connection. Check whether that server has restarted, whether both sides
    agree on TLS, and whether a proxy in between has a shorter idle timeout than the client.
  pt-BR:
    advice: >-
      O outro lado fechou a conexão. Verifique se esse servidor reiniciou, se os dois lados
      concordam quanto ao TLS e se algum tempo limite de inatividade no caminho é menor que o do
      cliente.
  matches:
    - "java.net.SocketException: Connection reset"
    - "Error: read ECONNRESET"
    - "BrokenPipeError: [Errno 32] Broken pipe"
    - "Error: write EPIPE"
    - "Error: socket hang up"
    - "upstream prematurely closed connection while reading response header from upstream"
    - "server closed the connection unexpectedly"
    - "http.client.RemoteDisconnected: Remote end closed connection without response"
    - "An existing connection was forcibly closed by the remote host."
    - "SQLSTATE[HY000]: General error: 2006 MySQL server has gone away"
    - "Error: Connection lost"
    - "Lost connection to MySQL server during query"
    - "upstream connect error or disconnect/reset before headers. reset reason: connection termination"
    - "curl: (52) Empty reply from server"

- id: connection-absent
  any: ["not connected", "no connection"]
  kind: connection
  fault: lost
  matches:
    - "Error: client is not connected"
    - "ERROR no connection to the broker"

- id: server-unavailable
  any:
    - "bad gateway"
    - "service unavailable"
    - "gateway timeout"
    - "no healthy upstream"
    - "code = unavailable"
    - "14 unavailable"
    - "not respond"
    - "not responding"
    - "not answer"
    - "no response"
  kind: connection
  fault: unavailable
  advice: An upstream server is unavailable. Check that its pods are ready, and read their logs.
  pt-BR:
    advice: >-
      Um servidor que ele chama está indisponível. Verifique se os pods desse servidor estão prontos
      e leia o log deles.
  matches:
    - "ERROR the request has failed: 502 Bad Gateway"
    - "Response status code does not indicate success: 503 (Service Unavailable)."
    - "HTTPError: 504 Server Error: Gateway Timeout"
    - "ERROR cart: no healthy upstream"
    - "rpc error: code = Unavailable desc = transport is closing"
    - "Error: 14 UNAVAILABLE: read error"
    - "ERROR cart does not respond"
    - "ERROR the server is not responding"
    - "ERROR cart did not answer"
    - "ERROR no response from cart"

- id: wait-timed-out
  any:
    - "timeouterror"
    - "timeoutexception"
    - "timeout waiting"
    - "timeout expired"
    - "timeout exceeded"
    - "timeout after"
  kind: connection
  fault: timeout
  advice: >-
    An operation has timed out. Find out what it was waiting for, and check that first. Raise the
    timeout only if the work is slow by design.
  pt-BR:
    advice: >-
      Uma espera atingiu o tempo limite. Descubra o que ele aguarda e verifique isso primeiro. Só
      aumente o tempo limite se o trabalho for lento por natureza.
  matches:
    - "asyncio.exceptions.TimeoutError"
    - "java.util.concurrent.TimeoutException"
    - "ERROR timeout waiting for the cache"
    - "ERROR timeout expired"
    - "Error: timeout exceeded when trying to read"
    - "ERROR timeout after 30s"

- id: connect-failed
  any:
    - "cannot connect"
    - "can't connect"
    - "could not connect"
    - "couldn't connect"
    - "unable to connect"
    - "failed to connect"
    - "connection failed"
    - "connection failure"
    - "no server available"
    - "no servers available"
    - "nobrokersavailable"
    - "brokerunreachableexception"
    - "maxretriesperrequesterror"
    - "typeerror: fetch failed"
    - "server login has been failing"
    - "unreachable"
  unless: ["unreachable code"]
  kind: connection
  fault: failed
  advice: >-
    The client cannot connect to a server. Check that the server is running, that its configured
    address is correct, and that network policies allow the traffic.
  pt-BR:
    advice: >-
      Ele não consegue se conectar a um servidor. Verifique se esse servidor está em execução, seu
      endereço na configuração e as políticas de rede no caminho.
  matches:
    - "TypeError: fetch failed"
    - "FATAL: Cannot connect to cart:7070"
    - "Can't connect to cart:7070"
    - "ERROR could not connect to the broker"
    - "ERROR couldn't connect to the broker"
    - "Unable to connect to the remote server"
    - "failed to connect to all addresses"
    - "ERROR connection failed"
    - "upstream connect error or disconnect/reset before headers. reset reason: connection failure"
    - "ERROR no server available"
    - "nats: no servers available for connection"
    - "kafka.errors.NoBrokersAvailable"
    - "BrokerUnreachableException: None of the specified endpoints were reachable"
    - "MaxRetriesPerRequestError: Reached the max retries per request limit (which is 20)."
    - "FATAL: server login has been failing, try again later (server_login_retry)"
    - "ERROR the broker is unreachable"

# These words also occur in settings and in other errors, so they get no advice.
- id: timeout-mentioned
  any: ["timeout", "timed out", "timedout", "deadline"]
  kind: connection
  fault: timeout
  matches:
    - "ERROR cart: timeout"
    - "timed out waiting for the condition"
    - "Error: Kind(TimedOut)"
    - "ERROR the deadline has passed"

- id: unavailability-mentioned
  any: ["unavailable"]
  unless: ["resource temporarily unavailable"]
  kind: connection
  fault: unavailable
  matches:
    - "ERROR cart is unavailable"

- id: connection-mentioned
  any: ["*connect*", "econn*", "upstream*", "gateway*"]
  kind: connection
  fault: unspecified
  matches:
    - "ERROR the connection is broken"
    - "Error: ECONNABORTED"
    - "ERROR bad status of the upstream"
    - "ERROR the gateway has rejected the order"
