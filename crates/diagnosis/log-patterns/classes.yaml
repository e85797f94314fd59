# Classes of error that many programs, controllers and operators share. They give the next step for
# a line of a log, a condition or an event. The first match wins, so the vaguest class is last.
# developers/recipes.md#add-a-log-pattern describes the keys.

- id: quota-exceeded
  any:
    - "quota exceeded"
    - "quotaexceeded*"
    - "quota_exceeded"
    - "exceeded quota"
    - "exceeded your current quota"
    - "insufficient quota"
    - "limitexceeded"
  unless: ["backofflimitexceeded", "requestlimitexceeded", "sizelimitexceeded", "ratelimitexceeded"]
  kind: general
  advice: >-
    A quota is exhausted. Free up resources, or ask the quota's owner to raise it. Retrying helps
    only if the quota resets periodically.
  pt-BR:
    advice: >-
      Uma cota se esgotou. Libere o que ela contabiliza ou peça ao responsável que a aumente.
      Repetir só ajuda se a cota for por período de tempo.
  matches:
    - "googleapi: Error 429: Quota exceeded for quota metric 'Queries'"
    - 'Code="QuotaExceeded" Message="Operation could not be completed"'
    - "ERROR QUOTA_EXCEEDED: CPUS"
    - "ERROR exceeded quota: compute"
    - "You exceeded your current quota, please check your plan and billing details."
    - "ERROR insufficient quota in the region"
    - "VpcLimitExceeded: The maximum number of VPCs has been reached."

- id: rate-limited
  any:
    - "too many requests"
    - "rate limit"
    - "rate limited"
    - "rate limits"
    - "due to rate limiting"
    - "rate exceeded"
    - "ratelimiterror"
    - "toomanyrequests*"
    - "throttlingexception"
    - "slowdown"
    - "status 429"
    - "status code 429"
    - "http 429"
  unless: ["must be"]
  kind: general
  advice: >-
    Requests are being rate-limited. Send fewer, retry with back-off, or raise the quota on the
    server.
  pt-BR:
    advice: >-
      Um servidor limita as requisições. Envie menos, repita com intervalos crescentes ou aumente a
      cota nele.
  matches:
    - "ERROR request failed: 429 Too Many Requests"
    - ERROR 403 API rate limit exceeded for installation 42
    - ERROR the request was rate limited, retry after 30s
    - ERROR the account has exceeded its rate limits
    - ERROR request dropped due to rate limiting
    - "ThrottlingException: Rate exceeded"
    - "openai.RateLimitError: Error code: 429"
    - "TooManyRequestsException: slow down"
    - "ThrottlingException: request was refused"
    - "SlowDown: Please reduce your request rate."
    - "ERROR unexpected status 429"
    - "Error: Request failed with status code 429"
    - "ERROR HTTP 429"
  misses:
    - "panic: rate limiter: burst must be positive"
    - "panic: rate limit must be positive"

- id: size-limit
  any:
    - "too large"
    - "toolarge*"
    - "too big"
    - "larger than max"
    - "must have at most"
    - "may not be more than"
    - "exceeds the maximum"
    - "maximum payload"
    - "max_allowed_packet"
    - "value too long"
    - "data too long"
    - "status code 413"
  kind: general
  advice: >-
    A size limit is exceeded. Split the payload or send smaller batches, or raise the limit on the
    receiver and on each proxy in between.
  pt-BR:
    advice: >-
      Algo excede um limite de tamanho. Divida-o ou envie lotes menores, ou aumente o limite no
      destinatário e em cada proxy no caminho.
  matches:
    - "Permanent error: 413 Payload Too Large"
    - "org.apache.kafka.common.errors.RecordTooLargeException"
    - "ERROR the message is too big"
    - "rpc error: code = ResourceExhausted desc = grpc: received message larger than max (5242880 vs. 4194304)"
    - "metadata.annotations: Too long: must have at most 262144 bytes"
    - "data: Too long: may not be more than 1048576 bytes"
    - "ERROR the document exceeds the maximum size"
    - "nats: maximum payload exceeded"
    - "Got a packet bigger than 'max_allowed_packet' bytes"
    - "ERROR:  value too long for type character varying(20)"
    - "ERROR 1406 (22001): Data too long for column 'name'"
    - "Error: Request failed with status code 413"

- id: credential-missing
  any:
    - "no credentials"
    - "missing credentials"
    - "credentials not found"
    - "missing api key"
    - "no api key"
    - "missing token"
    - "no auth token"
    - "could not read username"
  kind: general
  advice: >-
    The client has no credentials for a server. Put the token, key or password into a Secret, and
    pass it under the name that the program reads.
  pt-BR:
    advice: >-
      Ele não tem credencial para um servidor. Coloque o token, a chave ou a senha em um Secret e
      passe o valor com o nome que o programa lê.
  matches:
    - "ERROR no credentials were given"
    - 'Error: Missing credentials for "PLAIN"'
    - "ERROR credentials not found"
    - "ERROR missing API key"
    - "AuthenticationError: No API key provided."
    - "ERROR missing token"
    - "ERROR no auth token"
    - "fatal: could not read Username for 'https://git.example.com': terminal prompts disabled"

- id: credentials-refused
  any:
    - "unauthorized"
    - "unauthenticated"
    - "invalid api key"
    - "invalid token"
    - "bad credentials"
    - "invalid_client"
    - "authentication failed"
    - "authorization violation"
    - "authentication error"
    - "authentication required"
    - "auth failed"
    - "login failed"
    - "invalid credentials"
    - "invalid password"
    - "invalid username or password"
    - "incorrect api key"
    - "invalid_grant"
    - "signature is invalid"
    - "invalid signature"
    - "permission denied (publickey"
    - "status 401"
    - "status code 401"
    - "http 401"
  unless: ["unauthorizedaccessexception"]
  kind: general
  advice: >-
    A server is rejecting the credentials. Renew or correct the token, key or password in the
    Secret, and restart the pods.
  pt-BR:
    advice: >-
      Um servidor recusa as credenciais. Renove ou corrija o token, a chave ou a senha no Secret e
      reinicie os pods.
  matches:
    - "ERROR request failed: 401 Unauthorized"
    - "rpc error: code = Unauthenticated desc = no token"
    - ERROR Invalid API key provided
    - "ERROR the server responded: invalid token"
    - "ERROR GET https://api.github.com/user: 401 Bad credentials"
    - 'oauth2: "invalid_client" "Client not found"'
    - "fatal: Authentication failed for 'https://git.example.com/shop.git/'"
    - "nats: Authorization Violation"
    - "ERROR authentication error"
    - "ERROR authentication required"
    - "ERROR auth failed for user shop"
    - "ERROR login failed"
    - 'LDAP Result Code 49 "Invalid Credentials"'
    - "ERROR invalid password"
    - "ERROR Invalid username or password"
    - "Error: Incorrect API key provided"
    - 'oauth2: "invalid_grant"'
    - "ERROR token signature is invalid"
    - "JsonWebTokenError: invalid signature"
    - "git@git.example.com: Permission denied (publickey)."
    - "ERROR unexpected status 401"
    - "Error: Request failed with status code 401"
    - "ERROR HTTP 401"
  misses:
    - "System.UnauthorizedAccessException: Access to the path is denied."

- id: right-missing
  any:
    - "forbidden"
    - "access denied"
    - "accessdenied*"
    - "permissiondenied"
    - "permission_denied"
    - "not authorized"
    - "authorizationfailed"
    - "authorizationexception"
    - "insufficient permission*"
    - "insufficient privilege*"
    - "does not have permission"
    - "status 403"
    - "status code 403"
  unless: ["java.nio.file", ": forbidden: ", "violates podsecurity", "exceeded quota"]
  kind: general
  adviser: account
  advice: >-
    The caller lacks a permission. Check which user or role it runs as. If the call has worked
    before, find out what has changed its identity or the policy, and do not widen any rights. Grant
    the action named in the error only if the call is new.
  pt-BR:
    advice: >-
      Falta uma permissão a quem faz a chamada. Verifique com qual usuário ou função ele atua. Se a
      chamada já funcionou, descubra o que mudou sua identidade ou a política e não amplie nenhuma
      permissão. Conceda a ação citada no erro somente se a chamada for nova.
  matches:
    - "ERROR request failed: 403 Forbidden"
    - "ERROR Access Denied"
    - "AccessDeniedException: the caller may not read this secret"
    - "rpc error: code = PermissionDenied"
    - "io.grpc.StatusRuntimeException: PERMISSION_DENIED"
    - "MongoServerError: not authorized on shop to execute command"
    - "AuthorizationFailed: The client does not have authorization to perform action"
    - "TopicAuthorizationException: orders"
    - "ERROR insufficient permissions"
    - "ERROR Insufficient privileges to complete the operation."
    - "ERROR the caller does not have permission"
    - "ERROR unexpected status 403"
    - "Error: Request failed with status code 403"

- id: tls-handshake-refused
  any:
    - "bad certificate"
    - "certificate required"
    - "unknown ca"
    - "invalid certificate"
    - "certificate verification failed"
    - "handshake failure"
    - "handshake_failure"
    - "no shared cipher"
    - "protocol version not supported"
  kind: general
  advice: >-
    The TLS handshake is failing. Check that each side has a valid certificate from an issuer that
    the other trusts, and that both support a common TLS version and cipher.
  pt-BR:
    advice: >-
      Os dois lados não chegam a um acordo sobre o TLS. Verifique se cada um tem um certificado
      válido, de um emissor em que o outro confia, e se há uma versão e uma cifra em comum.
  matches:
    - "remote error: tls: bad certificate"
    - "remote error: tls: certificate required"
    - "SSL routines::tlsv1 alert unknown ca"
    - "ERROR invalid certificate"
    - "ERROR certificate verification failed"
    - "remote error: tls: handshake failure"
    - "javax.net.ssl.SSLHandshakeException: Received fatal alert: handshake_failure"
    - "SSL routines::no shared cipher"
    - "remote error: tls: protocol version not supported"

- id: migration-pending
  any:
    - "pending migration*"
    - "unapplied migration*"
    - "not migrated"
    - "migration required"
    - "schema is out of date"
    - "database is not up to date"
  kind: general
  advice: >-
    The database schema is older than the application expects. Run this version's migrations before
    the application starts.
  pt-BR:
    advice: >-
      O esquema do banco de dados é mais antigo que o programa. Execute as migrações desta versão
      antes de iniciá-lo.
  matches:
    - "ERROR there are 2 pending migrations"
    - "You have 3 unapplied migration(s)."
    - "FATAL the datastore is not migrated"
    - "FATAL database migration required"
    - "FATAL the database schema is out of date"
    - "FAILED: Target database is not up to date."

- id: constraint-violated
  any:
    - "duplicate key"
    - "duplicate entry"
    - "unique constraint"
    - "foreign key constraint"
    - "not-null constraint"
  kind: general
  advice: >-
    The data violates a database constraint. Find the rows named in the error, and check whether the
    same work is running twice or a migration has changed the constraint.
  pt-BR:
    advice: >-
      Os dados violam uma restrição do banco de dados. Encontre as linhas citadas no erro e
      verifique se o mesmo trabalho é executado duas vezes ou se uma migração alterou a restrição.
  matches:
    - 'ERROR:  duplicate key value violates unique constraint "orders_pkey"'
    - "ERROR 1062 (23000): Duplicate entry '7' for key 'PRIMARY'"
    - "sqlite3.IntegrityError: UNIQUE constraint failed: orders.id"
    - "ERROR 1452 (23000): Cannot add or update a child row: a foreign key constraint fails"
    - 'ERROR:  null value in column "total" violates not-null constraint'

- id: lock-contended
  any:
    - "deadlock detected"
    - "deadlock found"
    - "lock wait timeout"
    - "lock timeout"
    - "could not obtain lock"
    - "acquire lock"
    - "acquire the lock"
    - "acquiring the state lock"
    - "already locked"
  kind: general
  advice: >-
    Another process holds a lock that the application needs. Find the holder, and let it finish or
    terminate it. Remove the lock only if its holder is gone.
  pt-BR:
    advice: >-
      Outro processo mantém um bloqueio de que ele precisa. Encontre esse processo e deixe-o
      terminar ou encerre-o. Só remova o bloqueio se o processo não existir mais.
  matches:
    - "ERROR:  deadlock detected"
    - "ERROR 1213 (40001): Deadlock found when trying to get lock"
    - "ERROR 1205 (HY000): Lock wait timeout exceeded; try restarting transaction"
    - "ERROR:  canceling statement due to lock timeout"
    - 'ERROR:  could not obtain lock on relation "orders"'
    - 'ERROR failed to acquire lock "import"'
    - "ERROR unable to acquire the lock"
    - "Error: Error acquiring the state lock"
    - "ERROR the repository is already locked by PID 41"

- id: leader-missing
  any:
    - "no leader"
    - "no cluster leader"
    - "leader not available"
    - "leader_not_available"
    - "no quorum"
    - "lost quorum"
    - "quorum lost"
    - "clusterdown"
    - "no primary"
  kind: general
  advice: >-
    The members have no leader or no quorum. Start the missing members, and check that all can reach
    their peers. Do not restart members that are still running.
  pt-BR:
    advice: >-
      Os membros estão sem líder ou sem quórum. Inicie os que faltam e verifique se todos alcançam
      seus pares. Não reinicie os que ainda estão em execução.
  matches:
    - "etcdserver: no leader"
    - "ERROR rpc error: No cluster leader"
    - "ERROR Leader Not Available"
    - "Error while fetching metadata: {orders=LEADER_NOT_AVAILABLE}"
    - "ERROR no quorum"
    - "ERROR the cluster has lost quorum"
    - "ERROR quorum lost"
    - "CLUSTERDOWN The cluster is down"
    - "ERROR no primary found in the replica set"

- id: query-slow
  any: ["statement timeout", "slow query", "maximum statement execution time", "maxtimemsexpired"]
  kind: general
  advice: >-
    A query is too slow. Check the query plan, look for a missing index, and check the database's
    load and locks.
  pt-BR:
    advice: >-
      Uma consulta está lenta demais. Leia o plano dela, procure um índice ausente e verifique a
      carga e os bloqueios do banco de dados.
  matches:
    - "ERROR:  canceling statement due to statement timeout"
    - "WARN Slow query: 4200 ms"
    - "ERROR 3024 (HY000): Query execution was interrupted, maximum statement execution time exceeded"
    - "(MaxTimeMSExpired) operation exceeded time limit"

- id: sql-invalid
  any:
    - "syntax error at or near"
    - "error in your sql syntax"
    - "incorrect syntax near"
    - "sqlsyntaxerrorexception"
    - "operator does not exist"
  kind: general
  advice: >-
    The database is rejecting a statement. Correct the query or migration at the position given in
    the error, and check that the database version supports it.
  pt-BR:
    advice: >-
      O banco de dados rejeita uma instrução. Corrija a consulta ou a migração no ponto citado no
      erro e verifique se ela é compatível com a versão do banco.
  matches:
    - 'ERROR:  syntax error at or near "FORM"'
    - "ERROR 1064 (42000): You have an error in your SQL syntax"
    - "SqlException: Incorrect syntax near 'LIMIT'."
    - "java.sql.SQLSyntaxErrorException: ORA-00933"
    - "ERROR:  operator does not exist: text = integer"

- id: address-malformed
  any:
    - "invalid url"
    - "invalid uri"
    - "malformed url"
    - "malformedurlexception"
    - "urisyntaxexception"
    - "invalidurierror"
    - "unsupported protocol scheme"
    - "missing protocol scheme"
    - "no scheme supplied"
    - "first path segment in url"
    - "missing port in address"
    - "too many colons in address"
    - "invalid port"
    - "url from string"
    - "relativeurlwithoutbase"
    - "invalid dsn"
    - "invalid connection string"
  kind: general
  advice: >-
    An address in the configuration is malformed. Check its scheme, host and port, look for an empty
    variable in it, and percent-encode special characters in a password.
  pt-BR:
    advice: >-
      Um endereço da configuração está malformado. Confira o esquema, o host e a porta, procure uma
      variável vazia nele e codifique os caracteres especiais da senha com porcentagem.
  matches:
    - "TypeError [ERR_INVALID_URL]: Invalid URL"
    - "System.UriFormatException: Invalid URI: The format of the URI could not be determined."
    - "ERROR malformed URL"
    - "java.net.MalformedURLException: no protocol: cart"
    - "java.net.URISyntaxException: Illegal character in authority at index 7"
    - "URI::InvalidURIError: bad URI(is not URI?)"
    - 'Get "cart/items": unsupported protocol scheme ""'
    - 'parse "://cart": missing protocol scheme'
    - "requests.exceptions.MissingSchema: No scheme supplied."
    - 'parse "10.0.0.9:80": first path segment in URL cannot contain colon'
    - "dial tcp: address cart: missing port in address"
    - "dial tcp: address http://cart:80: too many colons in address"
    - 'parse "postgres://shop:a/b@db": invalid port ":a" after host'
    - "sqlalchemy.exc.ArgumentError: Could not parse SQLAlchemy URL from string 'db'"
    - "builder error: RelativeUrlWithoutBase"
    - "invalid DSN: missing the slash separating the database name"
    - "MongoParseError: Invalid connection string"

- id: response-of-other-format
  any:
    - "invalid character '<'"
    - "unexpected token '<'"
    - "unexpected token <"
    - "unexpected character ('<'"
  kind: general
  advice: >-
    The client is getting an HTML page instead of JSON, often a proxy's error or login page. Request
    the same URL by hand, and read the page.
  pt-BR:
    advice: >-
      Ele recebe uma página HTML em vez de JSON, muitas vezes a página de erro ou de login de um
      proxy. Acesse a mesma URL manualmente e leia a página.
  matches:
    - "invalid character '<' looking for beginning of value"
    - 'SyntaxError: Unexpected token ''<'', "<html>" is not valid JSON'
    - "SyntaxError: Unexpected token < in JSON at position 0"
    - "JsonParseException: Unexpected character ('<' (code 60))"

- id: text-malformed
  any:
    - "syntax error"
    - "syntaxerror"
    - "parse error"
    - "failed to parse"
    - "error parsing"
    - "cannot unmarshal"
    - "jsondecodeerror"
    - "jsonparseexception"
    - "mapping values are not allowed"
    - "illegal base64"
  kind: general
  advice: >-
    The application cannot parse its input. Check the file, value or message named in the error for
    syntax errors, wrong indentation and unfilled placeholders.
  pt-BR:
    advice: >-
      Ele não consegue interpretar um texto. No arquivo, no valor ou na mensagem citados no erro,
      confira a sintaxe, a indentação e os marcadores que não foram preenchidos.
  matches:
    - "/entrypoint.sh: line 9: syntax error: unexpected end of file"
    - "SyntaxError: Unexpected end of JSON input"
    - 'parse error: unexpected "}" in line 4'
    - "FATAL failed to parse /etc/shop/shop.toml"
    - "error parsing /etc/shop/shop.yaml"
    - "json: cannot unmarshal string into Go value of type int"
    - "json.decoder.JSONDecodeError: Expecting value: line 1 column 1 (char 0)"
    - "com.fasterxml.jackson.core.JsonParseException: Unrecognized token"
    - "yaml.scanner.ScannerError: mapping values are not allowed here"
    - "illegal base64 data at input byte 4"

- id: program-missing
  any: ["command not found", "executable file not found", "cannot run program"]
  kind: general
  advice: >-
    The image lacks a program that the container tries to run. Add it to the image, or correct its
    name or PATH.
  pt-BR:
    advice: >-
      Falta na imagem um programa que é chamado. Adicione-o à imagem ou corrija seu nome ou o PATH.
  matches:
    - "/entrypoint.sh: line 3: psql: command not found"
    - 'exec: "git": executable file not found in $PATH'
    - 'java.io.IOException: Cannot run program "ffmpeg": error=2'

- id: program-missing-in-shell
  any: ["sh:", "spawn"]
  with: [": not found", "enoent"]
  kind: general
  advice: >-
    The image lacks a program that the container tries to run. Add it to the image, or correct its
    name or PATH.
  pt-BR:
    advice: >-
      Falta na imagem um programa que é chamado. Adicione-o à imagem ou corrija seu nome ou o PATH.
  matches:
    - "/bin/sh: 1: psql: not found"
    - "Error: spawn ffmpeg ENOENT"

- id: class-missing
  any: ["classnotfoundexception", "no suitable driver", "could not find driver", "unknown driver"]
  kind: general
  advice: >-
    The image lacks a class or a driver. Add its library to the image, or correct its name in the
    configuration.
  pt-BR:
    advice: >-
      Falta uma classe ou um driver na imagem. Adicione a biblioteca à imagem ou corrija o nome na
      configuração.
  matches:
    - "java.lang.ClassNotFoundException: org.postgresql.Driver"
    - "java.sql.SQLException: No suitable driver found for jdbc:postgresql://db/shop"
    - "PDOException: could not find driver"
    - 'sql: unknown driver "postgres" (forgotten import?)'

- id: store-missing
  any:
    - "queue"
    - "nonexistentqueue"
    - "exchange"
    - "topic"
    - "subscription"
    - "stream"
    - "bucket"
    - "index"
    - "keyspace"
    - "vhost"
  with: ["not found", "not_found", "does not exist", "doesn't exist"]
  unless: ["index.*", "secret", "configmap", "404"]
  kind: general
  advice: >-
    The queue, topic, bucket or index named in the error does not exist. Create it, or correct its
    name, account and region in the configuration.
  pt-BR:
    advice: >-
      A fila, o tópico, o bucket ou o índice citado no erro não existe. Crie-o ou corrija seu nome,
      a conta e a região na configuração.
  matches:
    - "NOT_FOUND - no queue 'orders' in vhost '/'"
    - "AWS.SimpleQueueService.NonExistentQueue: The specified queue does not exist."
    - "NOT_FOUND - no exchange 'orders' in vhost '/'"
    - "ERROR topic orders not found"
    - "ERROR the subscription does not exist"
    - "nats: stream not found"
    - "storage: bucket doesn't exist"
    - "index_not_found_exception: no such index [orders]"
    - "InvalidQueryException: Keyspace 'shop' does not exist"
    - "NOT_ALLOWED - vhost shop not found"
  misses:
    - "ERROR /srv/index.html not found"

- id: file-missing
  any:
    - "no such file"
    - "filenotfound*"
    - "nosuchfile*"
    - "enoent"
    - "file not found"
    - "could not find file"
  kind: general
  advice: >-
    A file is missing. Compare the path in the error with the mounts, the working directory and the
    files of the image.
  pt-BR:
    advice: >-
      Falta um arquivo. Compare o caminho citado no erro com as montagens, o diretório de trabalho e
      os arquivos da imagem.
  matches:
    - "open config.yaml: no such file or directory"
    - "java.io.FileNotFoundException: config.yaml"
    - "java.nio.file.NoSuchFileException: config.yaml"
    - "Errno::ENOENT: config.yaml"
    - "ERROR config file not found"
    - "Could not find file 'appsettings.json'."

- id: path-unknown
  any:
    - "404 not found"
    - "404 client error"
    - "404 (not found)"
    - "status 404"
    - "status code 404"
    - "code = unimplemented"
  kind: general
  advice: >-
    The server responds, but does not know the requested path. Compare the URL with the endpoints
    that this server version offers.
  pt-BR:
    advice: >-
      O servidor responde, mas não conhece o que foi solicitado. Compare a URL e seu caminho com o
      que esta versão do servidor oferece.
  matches:
    - "ERROR GET http://cart/v2/items: 404 Not Found"
    - "requests.exceptions.HTTPError: 404 Client Error: Not Found for url: http://cart/v2/items"
    - "Response status code does not indicate success: 404 (Not Found)."
    - "ERROR unexpected status 404"
    - "Error: Request failed with status code 404"
    - "rpc error: code = Unimplemented desc = unknown service shop.Cart"

- id: server-fails
  any: ["500 internal server error", "500 server error", "status code 500"]
  kind: general
  advice: >-
    A request is failing with an internal server error. Read that server's log for the same time.
  pt-BR:
    advice: >-
      Uma requisição termina com um erro interno do servidor. Leia o log desse servidor no mesmo
      horário.
  matches:
    - "ERROR POST http://cart/items: 500 Internal Server Error"
    - "requests.exceptions.HTTPError: 500 Server Error for url: http://cart/items"
    - "Error: Request failed with status code 500"

- id: versions-differ
  any:
    - "version mismatch"
    - "incompatible version"
    - "unsupported version"
    - "unsupportedversion*"
    - "unsupported protocol version"
    - "is not compatible with"
    - "is incompatible with"
    - "requires at least version"
    - "minimum required version"
  kind: general
  advice: >-
    Two components have incompatible versions. Find out which one changed last, then roll it back or
    upgrade the other.
  pt-BR:
    advice: >-
      As versões de dois componentes são incompatíveis. Descubra qual mudou por último e atualize o
      outro ou volte à versão anterior.
  matches:
    - "ERROR protocol version mismatch"
    - "ERROR incompatible version of the plugin"
    - "ERROR unsupported version 3"
    - "org.apache.kafka.common.errors.UnsupportedVersionException"
    - "ERROR unsupported protocol version 5"
    - "ERROR the client is not compatible with the server"
    - "ERROR agent 2.1 is incompatible with server 3.0"
    - "ERROR the driver requires at least version 4.2"
    - "ERROR the minimum required version is 1.29"

- id: data-corrupt
  any: ["corrupt*", "checksum mismatch", "crc mismatch", "invalid magic", "bad magic"]
  kind: general
  advice: >-
    Data is corrupt or incomplete. Keep a copy, then download or rebuild the data. Restoring a
    backup loses the later writes.
  pt-BR:
    advice: >-
      Há dados corrompidos ou incompletos. Guarde uma cópia e depois obtenha-os ou gere-os
      novamente. Restaurar um backup perde as gravações posteriores.
  matches:
    - "ERROR the segment is corrupted"
    - "ERROR checksum mismatch in block 7"
    - "ERROR CRC mismatch at offset 4096"
    - "ERROR invalid magic number"
    - "ERROR bad magic number in the header"

- id: storage-fails
  any: ["input/output error", "stale file handle", "transport endpoint is not connected"]
  kind: general
  advice: >-
    The storage behind a mount is failing. Check the volume, its driver and the node's kernel log,
    then delete the pod to remount the volume.
  pt-BR:
    advice: >-
      O armazenamento por trás de uma montagem falha. Verifique o volume, seu driver e o log do
      kernel do nó e depois exclua o pod para montar o volume novamente.
  matches:
    - "OSError: [Errno 5] Input/output error"
    - "ls: cannot access 'queue': Stale file handle"
    - "stat: Transport endpoint is not connected"

- id: memory-short
  any: ["out of memory", "memoryerror", "bad_alloc", "allowed memory size"]
  unless: ["outofmemoryerror"]
  kind: general
  advice: >-
    The application or a server that it calls is low on memory. Raise the memory setting of
    whichever reports the error, or reduce how much data it holds at once.
  pt-BR:
    advice: >-
      O programa ou o servidor que ele chama tem pouca memória. Aumente a configuração de memória de
      quem informa o erro ou faça-o manter menos dados de uma vez.
  matches:
    - "SERVER_ERROR out of memory storing object"
    - "MemoryError"
    - "terminate called after throwing an instance of 'std::bad_alloc'"
    - "PHP Fatal error:  Allowed memory size of 134217728 bytes exhausted"

- id: backlog-full
  any:
    - "queue is full"
    - "queue full"
    - "buffer is full"
    - "buffer overflow"
    - "slow consumer"
    - "rejectedexecutionexception"
    - "too far behind"
  unless: ["buffer overflow detected"]
  kind: general
  advice: >-
    Work is arriving faster than it is processed, so a backlog is growing. Check the consumer or the
    receiver first. A larger buffer only buys time.
  pt-BR:
    advice: >-
      O trabalho chega mais rápido do que é concluído, e por isso se acumula. Verifique primeiro o
      consumidor ou o destinatário. Um buffer maior só ganha tempo.
  matches:
    - "ERROR sending queue is full"
    - "BufferError: Local: Queue full"
    - "ERROR the buffer is full"
    - "ERROR failed to write data: buffer overflow"
    - "nats: slow consumer, messages dropped"
    - "java.util.concurrent.RejectedExecutionException: Task rejected"
    - "ERROR the entry is too far behind"

- id: license-invalid
  any: ["license", "licence"]
  with: ["expired", "invalid", "not found"]
  kind: general
  advice: >-
    The license is missing, invalid or expired. Install a valid license where the program expects
    it.
  pt-BR:
    advice: >-
      A licença está ausente, é inválida ou expirou. Coloque uma licença válida onde o programa a
      lê.
  matches:
    - "FATAL the license has expired"
    - "ERROR invalid licence key"
    - "ERROR license not found"

- id: field-immutable
  any: ["field is immutable", "updates to statefulset spec", "is immutable after creation"]
  kind: general
  advice: >-
    The field is immutable. Restore its value. Recreating the object can lose its data, so back that
    up first.
  pt-BR:
    advice: >-
      O campo não pode ser alterado em um objeto existente. Restaure o valor. Criar o objeto
      novamente pode perder seus dados, então faça um backup antes.
  matches:
    - "spec.selector: Invalid value: field is immutable"
    - "spec: Forbidden: updates to statefulset spec for fields other than 'replicas' are forbidden"
    - "spec is immutable after creation except resources.requests"

- id: setting-missing
  any:
    - "missing required"
    - "required setting"
    - "required key"
    - "required property"
    - "required flag"
    - "arguments are required"
    - "field required"
    - "required value"
    - "missing field"
    - "must specify a region"
  kind: general
  advice: >-
    A required setting has no value. Add the setting named in the error, and check its spelling and
    whether this version has renamed it.
  pt-BR:
    advice: >-
      Uma configuração obrigatória está sem valor. Adicione a que o erro cita e confira a grafia e
      se esta versão a renomeou.
  matches:
    - "FATAL missing required setting: region"
    - "ERROR the required setting region has no value"
    - "envconfig: required key REGION missing value"
    - "ERROR must have required property 'region'"
    - "Error: required flag --region has no value"
    - "shop.py: error: the following arguments are required: --region"
    - "pydantic_core.ValidationError: region: Field required"
    - "spec.region: Required value"
    - "Error: missing field `region`"
    - "botocore.exceptions.NoRegionError: You must specify a region."

- id: setting-invalid
  any:
    - "numberformatexception"
    - "invalid literal for"
    - "strconv."
    - "unknown field*"
    - "unknown setting*"
    - "unknown variable"
    - "unknown option*"
    - "unrecognized option*"
    - "unrecognized vm option"
    - "bad directive"
    - "invalid configuration"
    - "unrecognized configuration"
    - "invalid value"
    - "invalid config"
    - "invalid setting"
    - "invalid option"
    - "invalid duration"
    - "configuration error"
    - "improperlyconfigured"
    - "failed to bind properties"
    - "optionsvalidationexception"
  kind: general
  advice: >-
    Correct the setting named in the error. Its value and syntax must be valid for this image
    version.
  pt-BR:
    advice: >-
      Corrija a configuração citada no erro. O valor e a sintaxe devem ser compatíveis com a versão
      da imagem.
  matches:
    - 'java.lang.NumberFormatException: For input string: "30s"'
    - "ValueError: invalid literal for int() with base 10: '30s'"
    - 'panic: strconv.Atoi: parsing "30s": invalid syntax'
    - 'error: json: unknown field "workers"'
    - "java.lang.IllegalArgumentException: unknown setting [node.master]"
    - "[ERROR] [MY-000067] [Server] unknown variable 'query_cache_size=0'."
    - "error: unknown option '--workers'"
    - "Unrecognized option: --workers"
    - Unrecognized VM option 'UseConcMarkSweepGC'
    - Bad directive or wrong number of arguments
    - "Error: invalid configuration: no receiver is defined"
    - 'FATAL:  unrecognized configuration parameter "wal_keep_segments"'
    - "error: invalid value 'many' for '--workers <N>'"
    - "FATAL invalid config: workers"
    - "ERROR invalid setting workers"
    - "ERROR invalid option workers"
    - 'time: invalid duration "5 min"'
    - "FATAL configuration error: workers"
    - "django.core.exceptions.ImproperlyConfigured: settings.DATABASES is improperly configured."
    - "Failed to bind properties under 'server.port' to java.lang.Integer"
    - "Microsoft.Extensions.Options.OptionsValidationException: Workers"

- id: null-value
  any:
    - "nil pointer dereference"
    - "nil map"
    - "nullpointerexception"
    - "nullreferenceexception"
    - "'nonetype' object"
    - "not 'nonetype'"
    - "properties of undefined"
    - "properties of null"
    - "for nil"
    - "() on null"
    - "on a `none` value"
  kind: general
  advice: >-
    The program is using a null or missing value, which is a bug. The first application frame in the
    stack trace shows where. Check whether a setting should provide the value, or use a version with
    a fix.
  pt-BR:
    advice: >-
      O programa usa um valor ausente, o que é um bug. O primeiro quadro do próprio código no
      rastreamento de pilha mostra qual. Verifique se uma configuração deveria fornecê-lo ou use uma
      versão corrigida.
  matches:
    - "panic: runtime error: invalid memory address or nil pointer dereference"
    - "panic: assignment to entry in nil map"
    - 'java.lang.NullPointerException: Cannot invoke "Cart.total()" because "cart" is null'
    - "System.NullReferenceException: Object reference not set to an instance of an object."
    - "AttributeError: 'NoneType' object has no attribute 'total'"
    - "TypeError: int() argument must be a string or a real number, not 'NoneType'"
    - "TypeError: Cannot read properties of undefined (reading 'total')"
    - "TypeError: Cannot read properties of null (reading 'total')"
    - "NoMethodError: undefined method 'total' for nil"
    - "PHP Fatal error:  Uncaught Error: Call to a member function total() on null"
    - "called `Option::unwrap()` on a `None` value"

- id: assertion-failed
  any:
    - "assertion failed"
    - "assertion `"
    - "assertionerror"
    - "assert failure"
    - "check failed:"
    - "invariant failure"
    - "unreachable code"
  unless: ["health check", "healthcheck", "readiness", "liveness"]
  kind: general
  advice: >-
    An assertion is failing, which points to a bug or corrupt state. Search the program's issue
    tracker for the assertion, and use a version with a fix.
  pt-BR:
    advice: >-
      Uma asserção do programa falha, o que indica um bug ou um estado corrompido. Procure a
      condição no rastreador de problemas dele e use uma versão corrigida.
  matches:
    - "shop: cart.c:41: total: Assertion failed."
    - "shop: cart.c:41: total: Assertion `count > 0' failed."
    - "java.lang.AssertionError: count"
    - "assert failure: items.empty()"
    - "F0101 11:58:40.000000 1 cart.cc:41] Check failed: count > 0"
    - "Invariant failure: count > 0"
    - "internal error: entered unreachable code"

- id: native-crash
  any: ["segmentation fault", "sigsegv", "double free", "stack smashing"]
  kind: general
  advice: >-
    The program is accessing invalid memory, which is a bug in its code or in a native library. Use
    another version, and check that its libraries were built for this base image.
  pt-BR:
    advice: >-
      O programa acessa memória inválida, o que é um bug nele ou em uma biblioteca nativa. Use outra
      versão e verifique se as bibliotecas foram compiladas para esta imagem base.
  matches:
    - "Segmentation fault (core dumped)"
    - "SIGSEGV (0xb) at pc=0x00007f2a, pid=1, tid=7"
    - "free(): double free detected in tcache 2"
    - "*** stack smashing detected ***: terminated"

- id: code-defect
  any:
    - "index out of range"
    - "out of bounds"
    - "bounds out of range"
    - "indexoutof*"
    - "by zero"
    - "classcastexception"
    - "interface conversion"
    - "concurrent map"
    - "concurrentmodificationexception"
    - "stack overflow"
    - "stackoverflow*"
    - "maximum recursion depth"
    - "maximum call stack"
    - "is not a function"
    - "undefined method"
    - "attributeerror"
    - "nameerror"
    - "referenceerror"
  kind: general
  advice: >-
    This is a bug in the program. The first application frame in the stack trace shows where. Find
    the input that triggers the bug, or use a version with a fix.
  pt-BR:
    advice: >-
      Isto é um bug do programa. O primeiro quadro do próprio código no rastreamento de pilha mostra
      onde. Encontre a entrada que o provoca ou use uma versão corrigida.
  matches:
    - "panic: runtime error: index out of range [3] with length 3"
    - "index out of bounds: the len is 3 but the index is 3"
    - "panic: runtime error: slice bounds out of range [:5] with capacity 3"
    - "System.IndexOutOfRangeException: Index was outside the bounds of the array."
    - "ZeroDivisionError: division by zero"
    - "java.lang.ClassCastException: class Cart cannot be cast to class Order"
    - "panic: interface conversion: interface {} is string, not int"
    - "fatal error: concurrent map writes"
    - "java.util.ConcurrentModificationException"
    - "fatal error: stack overflow"
    - "java.lang.StackOverflowError"
    - "RecursionError: maximum recursion depth exceeded"
    - "RangeError: Maximum call stack size exceeded"
    - "TypeError: cart.total is not a function"
    - "NoMethodError: undefined method 'total' for an instance of Cart"
    - "AttributeError: 'Cart' object has no attribute 'total'"
    - "NameError: name 'total' is not defined"
    - "ReferenceError: total is not defined"
