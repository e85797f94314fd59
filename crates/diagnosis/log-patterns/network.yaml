# Host names, ports, proxies and connections.
# developers/recipes.md#add-a-log-pattern describes the keys.

- id: lookup-unanswered
  any:
    - "temporary failure in name resolution"
    - "getaddrinfo eai_again"
    # .NET reports EAI_AGAIN with the text of EAGAIN.
    - "httprequestexception: resource temporarily unavailable"
  cause: DNSResolutionFailed
  adviser: lookup
  fault: unansweredLookup
  matches:
    - "socket.gaierror: [Errno -3] Temporary failure in name resolution"
    - "Error: getaddrinfo EAI_AGAIN payments"
    - "System.Net.Http.HttpRequestException: Resource temporarily unavailable (payments:443)"

- id: host-not-resolved
  any:
    - "host not found in "
    - "unknownhostexception"
    - "no such host"
    - "name or service not known"
    - "name does not resolve"
    - "no address associated with hostname"
    - "could not translate host name"
    - "unknown mysql server host"
    - "getaddrinfo enotfound"
    - "could not resolve host*"
    - "dns resolution failed"
    - "dial tcp: lookup "
    - "nslookup: can't resolve"
    - "server can't find"
    - "bad address '"
    - "failed to lookup address"
    - "getaddrinfo failed"
    - "nodename nor servname"
  cause: DNSResolutionFailed
  adviser: lookup
  fault: unresolved
  matches:
    - 'nginx: [emerg] host not found in upstream "cart" in /etc/nginx/conf.d/default.conf:12'
    - "java.net.UnknownHostException: payments"
    - "dial tcp: lookup payments on 10.96.0.10:53: no such host"
    - "socket.gaierror: [Errno -2] Name or service not known"
    - "socket.gaierror: [Errno -2] Name does not resolve"
    - "socket.gaierror: [Errno -5] No address associated with hostname"
    - 'psycopg2.OperationalError: could not translate host name "db" to address: Try again'
    - "ERROR 2005 (HY000): Unknown MySQL server host 'db' (-2)"
    - "Error: getaddrinfo ENOTFOUND payments"
    - "curl: (6) Could not resolve host: payments"
    - "ssh: Could not resolve hostname git.example.com: Try again"
    - "Error: 14 UNAVAILABLE: DNS resolution failed for cart:7070"
    - "nslookup: can't resolve 'payments'"
    - "** server can't find payments.shop.svc.cluster.local: NXDOMAIN"
    - "wget: bad address 'payments'"
    - "System.Net.Sockets.SocketException: No such host is known."
    - "dns error: failed to lookup address information: Try again"
    - "php_network_getaddresses: getaddrinfo failed: Unknown error"
    - "SocketError: getaddrinfo: nodename nor servname provided, or not known"

- id: port-in-use
  any:
    - "address already in use"
    - "address in use"
    - "eaddrinuse"
    - "was already in use"
    - "failed to bind to address http"
    - "port is already allocated"
  unless: ["not supported", "permission denied", "cannot assign"]
  cause: PortConflict
  reason: Another process already uses its port.
  adviser: port
  pt-BR:
    reason: Outro processo já usa sua porta.
  matches:
    - "listen tcp :8080: bind: address already in use"
    - "OSError: [Errno 98] Address in use"
    - "Error: listen EADDRINUSE :::8080"
    - Web server failed to start. Port 8080 was already in use.
    - "System.IO.IOException: Failed to bind to address http://[::]:8080."
    - "Bind for 0.0.0.0:8080 failed: port is already allocated"
  misses:
    - "ERROR no address in user profile 42"
    - "failed to bind to address [::1]:9000: Address family not supported (os error 97)"
    - "Failed to bind to address http://[::]:80: Permission denied"
    - "failed to bind to address 10.0.0.9:80: no such device"

- id: proxy-header-too-big
  any: ["upstream sent too big header"]
  kind: proxy
  advice: >-
    The response headers exceed the proxy's buffer. Raise proxy_buffer_size, for example to 16k. On
    an Ingress, set the annotation nginx.ingress.kubernetes.io/proxy-buffer-size.
  pt-BR:
    advice: >-
      Os cabeçalhos da resposta excedem o buffer do proxy. Aumente proxy_buffer_size, por exemplo
      para 16k. Em um Ingress, use a anotação nginx.ingress.kubernetes.io/proxy-buffer-size.
  matches:
    - "[error] 29#29: *7 upstream sent too big header while reading response header from upstream"

- id: proxy-body-too-large
  any: ["client intended to send too large"]
  kind: proxy
  advice: >-
    The request body exceeds the proxy's limit. If such requests are expected, raise
    client_max_body_size. On an Ingress, set the annotation
    nginx.ingress.kubernetes.io/proxy-body-size.
  pt-BR:
    advice: >-
      O corpo da requisição excede o limite do proxy. Se essas requisições forem desejadas, aumente
      client_max_body_size. Em um Ingress, use a anotação
      nginx.ingress.kubernetes.io/proxy-body-size.
  matches:
    - "[error] 29#29: *7 client intended to send too large body: 2097152 bytes"

- id: proxy-protocol-mismatch
  any:
    - "wrong version number) while ssl handshaking to upstream"
    - "upstream sent no valid http/1.0 header"
  kind: proxy
  advice: >-
    The proxy and its backend use different protocols. Correct the backend's scheme or port. On an
    Ingress, set the annotation nginx.ingress.kubernetes.io/backend-protocol.
  pt-BR:
    advice: >-
      O proxy e seu backend usam protocolos diferentes. Corrija o esquema ou a porta do backend. Em
      um Ingress, use a anotação nginx.ingress.kubernetes.io/backend-protocol.
  matches:
    - "[error] 29#29: *7 SSL_do_handshake() failed (SSL: error:0A00010B:SSL routines::wrong version number) while SSL handshaking to upstream"
    - "[error] 29#29: *7 upstream sent no valid HTTP/1.0 header while reading response header from upstream"

- id: proxy-without-upstream
  any: ["no live upstreams"]
  kind: proxy
  advice: >-
    The proxy has marked all upstream servers as failed. Check those servers and their addresses.
    nginx resolves their names only when it starts or reloads.
  fault: failed
  pt-BR:
    advice: >-
      O proxy marcou todos os servidores do upstream como em falha. Verifique-os e confira seus
      endereços. O nginx só resolve os nomes ao iniciar ou recarregar.
  matches:
    - "[error] 29#29: *7 no live upstreams while connecting to upstream"

- id: header-with-line-break
  any: ["invalid header field value", "invalid header value", "invalid character in header content"]
  advice: >-
    A token or another header value probably ends in a newline. Store the value without the newline,
    for example with echo -n.
  pt-BR:
    advice: >-
      Um token ou outro valor de cabeçalho provavelmente termina em quebra de linha. Armazene-o sem
      ela, por exemplo com echo -n.
  matches:
    - 'net/http: invalid header field value for "Authorization"'
    - 'ValueError: Invalid header value b''Bearer abc\n'''
    - 'TypeError [ERR_INVALID_CHAR]: Invalid character in header content ["Authorization"]'

- id: dns-loop
  any: ["plugin/loop:"]
  advice: >-
    The DNS server is forwarding requests to itself. Point the kubelet's resolvConf, or forward in
    the Corefile, to a resolver that is not a loopback address or the cluster DNS.
  pt-BR:
    advice: >-
      O servidor DNS encaminha as requisições para si mesmo. Aponte resolvConf do kubelet, ou
      forward no Corefile, para um resolvedor que não seja um endereço de loopback nem o DNS do
      cluster.
  matches:
    - '[FATAL] plugin/loop: Loop (127.0.0.1:55953 -> :53) detected for zone "."'

- id: no-ipv6
  any: ["address family not supported", "eafnosupport", "protocol family unavailable"]
  advice: The node has no IPv6. Configure the application to listen on 0.0.0.0 instead of [::].
  pt-BR:
    advice: O nó não tem IPv6. Faça a aplicação escutar em 0.0.0.0 em vez de [::].
  matches:
    - "nginx: [emerg] socket() [::]:80 failed (97: Address family not supported by protocol)"
    - "Error: listen EAFNOSUPPORT :::8080"
    - "java.net.SocketException: Protocol family unavailable"
    - "failed to bind to address [::1]:9000: Address family not supported (os error 97)"

- id: address-not-local
  any: ["cannot assign requested address", "eaddrnotavail"]
  with: ["bind*", "listen"]
  advice: >-
    The application is binding to an address that does not belong to the pod. Configure it to listen
    on 0.0.0.0.
  pt-BR:
    advice: O endereço em que ele quer escutar não é do pod. Faça-o escutar em 0.0.0.0.
  matches:
    - "listen tcp 10.0.0.9:8080: bind: cannot assign requested address"
    - "Error: listen EADDRNOTAVAIL: address not available 10.0.0.9:8080"
  misses:
    - "dial tcp 10.0.0.9:80: connect: cannot assign requested address"

- id: tls-on-one-side
  any:
    - "wrong version number"
    - "http response to https"
    - "ssl is not enabled"
    - "does not support ssl"
    - "does not look like a tls handshake"
    - "insecure transport are prohibited"
  advice: >-
    One side uses TLS and the other does not. Correct the scheme, port or TLS setting of the client.
  pt-BR:
    advice: >-
      Um lado usa TLS e o outro não. Corrija o esquema, a porta ou a configuração de TLS do cliente.
  matches:
    - "ssl.SSLError: [SSL: WRONG_VERSION_NUMBER] wrong version number (_ssl.c:1006)"
    - 'Get "https://cart:8080/": http: server gave HTTP response to HTTPS client'
    - "pq: SSL is not enabled on the server"
    - "Error: The server does not support SSL connections"
    - "tls: first record does not look like a TLS handshake"
    - "ERROR 3159 (HY000): Connections using insecure transport are prohibited while --require_secure_transport=ON."

- id: host-not-allowed
  any: ["invalid http_host header"]
  advice: >-
    Add the request's host to ALLOWED_HOSTS. Probes send the pod's IP address as the host, unless
    they set a Host header.
  pt-BR:
    advice: >-
      Adicione o host da requisição a ALLOWED_HOSTS. Uma sonda envia o endereço do pod, a menos que
      tenha um cabeçalho Host.
  matches:
    - "Invalid HTTP_HOST header: '10.42.0.7:8000'. You may need to add '10.42.0.7' to ALLOWED_HOSTS."
