# Words that programs of all kinds use.
# Errors of a particular kind belong into log-patterns, and names of programs into programs.yaml.

# A phrase matches in any case, at the start of a word.
phrases:
  # A runtime ends the process.
  crash:
    ["caused by:", exception in thread, unhandled exception, "uncaught ", panicked at, fatal error,
     segmentation fault, assertion failed, assert failure, terminate called]

  # A line without a level is an error.
  failure:
    ["error ", "error:", failed, failure, fatal, "cannot ", "can't ", "could not ", "couldn't ", "unable to ",
     denied, refused, not permitted, forbidden, unauthorized, not found, "no such ", does not exist,
     not defined, "invalid ", "invalid:", illegal, "unknown ", unrecognized, unexpected, missing, is required,
     timed out]

  # The last lines of a log give a reason. Elsewhere, these words are often only remarks.
  reason:
    ["must be ", must specify, must provide, need to specify, not allowed, not a valid, not supported,
     unsupported, incompatible, mismatch, refusing to, has expired, is corrupt, is undefined, is not set,
     is invalid, does not match, "must have ", "requires ", "you must ", you need to, please set, please specify,
     please provide]

  # The message of an object says why something has failed.
  cause:
    [already exists, already in use, denied, does not exist, doesn't exist, expired, forbidden,
     immutable, insufficient, invalid, is required, mismatch, missing, must be, must not, no space,
     no such, not allowed, not authorized, not enough, not found, not permitted, not supported,
     notfound, quota, resourcequota, refused, too large, too many, unauthorized, unsupported]
  # In the status of an object, these tell of an error, too. Logs also have them in routine lines.
  status:
    [err, failing, fails, cannot, unable, rejected, exceed, conflict, "must ", unreachable, timeout,
     is red]
  # A controller gives up an object until it changes.
  rejection:
    [does not contain, does not exist, ignoring, invalid, location denied, malformed, not allowed,
     not found, reject, skipping]
  # Worth a look if the log has nothing worse.
  trouble:
    [exceed, "too many", "too large", "too long", "too far", "too low", "too old", "too slow", out of memory,
     exhausted, unavailable, unreachable, unhealthy, unresponsive, "slow ", stalled, stuck, deadlock, blocked,
     dropping, rejected, rejecting, throttl, "lost ", corrupt, overflow, starv, lagging, not ready, "is full",
     "is down", killed, alarm]
  # Work is thrown away. Programs that do so on purpose log it below the level warning.
  loss: [dropped, dropping, discarded, discarding]

  # The process ends. That is no reason, but the same line can have one.
  farewell:
    [exiting, shutting down, shutdown initiated, shutdown requested, graceful shutdown, giving up, aborting,
     terminating, goodbye, failed to boot, startup failed, "npm err", "will exit", "will now exit"]

  # The process was told to end.
  signal: [sigterm, sigint, sigquit, "received signal", "got signal", "caught signal", "signal received"]

  # A step of a shutdown. It does not show that the program has gone on with its work.
  cleanup:
    [stopping, stopped, closing, closed, draining, drained, flushing, flushed, shutdown, "shut down", releasing,
     released, destroying, disposing, unregister, deregister, cleanup, "cleaning up", cancel, waiting for]

  # The error follows from another one.
  consequence:
    [context canceled, context cancelled, operation was canceled, closed network connection, "is closed",
     already closed, has been closed, was closed, transaction is aborted, exit status, exit code, exitcode,
     exited with, non-zero exit, did not exit normally, childfailed, child process, see above, cause above,
     error above, errors above, previous error, earlier error, see logs, see the log, systemexit,
     keyboardinterrupt, cancellederror, interruptedexception]

  # The exception of a launcher tells only that one of these has failed.
  child: [worker, child, subprocess, "process "]

  # The program begins a further step, so the errors before it have not stopped it.
  start: [starting, "started "]

  # The start is complete, so the program has survived the errors before it.
  serving:
    [listening on, listening at, now listening, ready to accept, ready for connections, ready to handle,
     server started, server is running, server running, application started, startup complete, serving on,
     "started application", "started server"]

  success:
    [connected to, reconnected, connection established, succeeded, successful, recovered, restored, resumed,
     "is up", "is available", "is healthy", "back to normal"]

  negation: ["not ", "n't ", "never ", "no longer", "waiting ", "until "]

  # Working programs log such errors, too: they are about telemetry, or a client has left.
  incidental:
    [telemetry, opentelemetry, otlp, exporter, traces, spans, metrics, statsd, sentry, deprecat, broken pipe,
     reset by peer, handshake error, falling back, fallback]

# Whole words in lower case. A message is split at punctuation and inside `camelCase`, so
# "can t start" matches "Can't start", and "unknown host" matches `UnknownHostException`.
terms:
  # An unknown library has found no server. Known errors are in log-patterns/connections.yaml.
  absence:
    [all broker, bootstrap, brokers available, cannot connect, cannot reach, connect failed,
     could not connect, could not reach, failed to connect, no available, no broker, no brokers,
     no endpoints, no host, no hosts, no leader, no node, no nodes, no server, no servers,
     not available, not connected, not reachable, timed out, timeout, unable to connect,
     unable to reach, unavailable, unreachable]
  # An error is about the lookup of a name.
  lookup:
    [addrinfo, dns, gaierror, getaddrinfo, host is known, host not found, name resolution,
     name resolver, nxdomain, resolve address, resolve host, resolve hostname, servfail,
     unknown host, unresolved address]
  # The proxy has failed its client, and not the host behind it.
  tunnel:
    [connect tunnel, proxy response, proxyconnect, tunnel connection, tunnel request,
     tunnel through, tunneling]
  # The things that a program needs, and its ways to them.
  servers:
    [api, backend, broker, cache, connect, connection, database, db, dependency, fetch, health,
     http, queue, ready, request, response, server, service, socket, sql, upstream, waiting]
  # Work was handed over, and nobody has done it.
  handedOver:
    [queue, queued, worker, workers, consumer, consumers, responders, subscribers, backlog, job,
     jobs, task, tasks, no reply, no result]
  # An image lacks something, or one team has made a mistake.
  maybeOfImage:
    [symbol, no such file, command not found, executable, permission denied, class file version,
     no module named]
  # A process has collected something that it gives back when it ends.
  leaks:
    [cannot assign requested address, can t start new thread, create native thread, emfile,
     create new native thread, file descriptors, heap space, leak, leaked, leaking,
     no free connection, overhead limit, pool exhausted, pool is exhausted, pool is full,
     pool timeout, too many open]
  # Things that a process lends to its requests.
  pooled:
    [handle, handles, permit, permits, pool, semaphore, slot, slots, thread, threads, worker,
     workers]
  # None of the pooled things is left.
  usedUp:
    [all busy, are busy, are in use, depleted, exhausted, never released, never returned,
     none available, none left, not released, ran out, used up]
  # Shortages that new pods would have, too. Their lines often name a worker or a thread.
  notHeld:
    [attempts exhausted, disk, exhausted retries, free ip, free ips, out of attempts,
     out of retries, out of time, quota, rate limit, resource exhausted, retries are exhausted,
     retries exhausted, retry exhausted, space]
  # A process waits for what it lends. Without these, "no free seats" can answer a customer.
  lending: [acquire, became, borrow, busy, idle, in use, pool, timed out, timeout, waited, waiting]
  # A request asks a pool for something.
  borrowing: [acquire, acquiring, borrow, borrowing, lease, leasing, obtain, obtaining]
  # A controller only says that pods were not ready.
  unready:
    [replicas are ready, replicas ready, replicas not ready, replicas are not ready, ready replicas,
     pods are ready, pods ready, pods not ready, pods are not ready, pod not ready,
     pod is not ready, to be ready, to become ready, to become available, minimum availability,
     minimum replicas, progress deadline, unavailable replicas, replicas unavailable,
     replicas are unavailable, deployment unavailable, deployment not ready,
     deployment not available, stateful set not ready]
  # A queue holds work back while other work has its share.
  queued:
    [unused quota, queue resource quota, queue quota, over quota, elastic quota, is overused,
     is queued, in queue, in the queue, waiting for quota, waiting for admission, not enqueued]
  # The end of other work does not end the wait.
  deadEnd: [not found, not exist, doesn t exist, inactive, closed, maximum capacity, invalid]
  # One run holds these while the others wait.
  locks: [lock, mutex, semaphore]
  # With a word of each list, an error speaks of the version of stored data.
  versions: [version, format, schema, migration, incompatible, revision]
  storedData: [data, database, schema, files, directory, stored, storage, index]
  # A lack of room, which is a queue only if other runs have that room.
  noRoom: [insufficient, too many pods]
  # A scheduler that speaks of these admits whole groups, one after the other.
  podGroups: [gang, pod group, podgroup, sibling pods]
  # An image lacks one of its parts, which every language words differently.
  partsOfImage:
    - [x509, pkix, certificate, certificates, ssl, openssl]
    - [shared libraries, shared library, shared object, glibc, musl, libc, libcrypto, libssl,
       libstdc, exec format]
    - [time zone, timezone, zoneinfo, tzdata, tzdb, tzinfo, missing location, locale]

  # The errors of each `Topic`, by which a changed setting fits an error.
  codeErrors:
    [no module named, cannot find module, module not found, import error, class not found,
     no class def, no such method, undefined symbol, loading shared, cannot load such file,
     unsupported class version]
  tlsErrors: [certificate, x509, handshake, sslerror]
  loginErrors:
    [authentication, auth failed, authorization, unauthorized, unauthenticated, not authorized,
     not authorised, password, credential, credentials, noauth, wrongpass, invalid token, bad token,
     token expired, api key, invalid signature, access refused, access denied for, login failed,
     status 401, http 401, error 401, code 401]
  capacityErrors:
    [too many, max number, maximum, max connections, exhausted, pool, rate limit, limit exceeded,
     limit reached, quota, slots, full, out of memory, oom, no space, slow consumer, overloaded,
     throttled, too large, too big]
  addressErrors: [bind]
  delayErrors: [locked, deadlock, lock wait, busy, backlog, lag]
  lostConnectionErrors: [closed, eof, stale, not open]
  bugErrors:
    [type error, attribute error, name error, reference error, index error, key error, null pointer,
     null reference, nil pointer, nil map, out of range, out of bounds, undefined method,
     class cast, segmentation]

# Texts with their spaces and punctuation, also inside a word.
texts:
  # --- Compared with a line in lower case ---

  # A parent reports that its child was killed.
  kills: ["signal 9", sigkill]
  # A proxy cannot load its configuration. The text that tells most comes first.
  rejectedConfiguration:
    [unknown keyword, unknown directive, "[emerg]", "] : parsing [", error reloading, reloading failed,
     reload failed, failed to reload]

  # In front of a name that cannot be resolved. The first match counts.
  beforeUnresolved:
    ["lookup ", "getaddrinfo for ", "enotfound ", "eai_again ", "unknownhostexception: ",
     "host not found in upstream ", "host not found in resolver ", "host not found in \"",
     "translate host name ", "server host ", "resolve host: ", "resolve '", "can't find ",
     "bad address ", "connecting to ", "host='"]
  # In front of the name of a server.
  beforeHost:
    ["://", "server at ", "server on ", "host=", "tcp ", "connect to ", "connecting to ",
     "connection to "]
  # Parts of the names of fields that a client fills.
  clientFields: [agent, refer, header, cookie, query, param, body, payload, forwarded, host, user]
  # Names of fields whose text the program writes, and which can hold a whole line.
  messageFields: [msg, message, log, event]
  # A line is certainly about a setting.
  settings: [env, variable, placeholder, " set", " unset"]
  # A message tells what has failed. Its reason would follow a colon.
  announcements:
    ["failed to ", "unable to ", "could not ", "couldn't ", "cannot ", "can't ", "error while "]
  # Ends of the names of fields with the status of a response.
  statusFields: [status, status_code, statuscode, response_code]
  # Parts of the names of fields with a duration.
  durationFields:
    [duration, elapsed, latency, request_time, reqtime, response_time, responsetime, took]
  # In front of an exit code, without spaces and punctuation.
  beforeExitCode: [exitcode, exitstatus, exited, withcode, withstatus]
  # Pod Security, OpenShift or a policy engine refuses access to the node.
  hostAccess:
    [hostpath, host path, host-path, host namespaces, host-namespaces, hostnetwork, host network,
     hostpid, hostipc, hostport, host port, host-port, privileged container, privileged-container,
     privileged mode, ".privileged", non-default capabilities,
     "in securitycontext.capabilities.add"]
  # Errors that a retry ends, and those about endpoints, which other rules judge by the pods.
  passing: [has been modified, context canceled, operation cannot be fulfilled, endpoint, subset]
  # A controller has handled an object.
  handled: [success, reconciled, synced, added, updated]
  # A controller or a proxy logs its work.
  controllerMarks:
    [reconcil, controller, router, "ingress=", "namespace=", "\"ingress\":", "\"namespace\":"]
  # A program needs a directory to write to.
  notWritable: [temporary dir, temp dir, writable, mkdir, create dir]
  # A file does not exist.
  missingFile: [no such file, filenotfound, nosuchfile, file not found]
  # A disk has failed.
  diskErrors: [read-only file system, "input/output error", erofs]
  # In front of the address at which a server listens.
  beforeListener:
    [listen, serving, started on, running on, running at, starting server, server started]
  # Words in front of a port without host.
  beforePort: [port, "port:", "port(s):", "on"]
  # A member misses another one. These count if the line names the pod.
  peerWaits: [wait, timeout, connect, resolve, lookup, unknownhost]
  # A member misses the others, and need not name them.
  quorumWaits: [waiting for mnesia, master not discovered, no cluster leader]
  # A line that names a Service is about a problem.
  problems: [error, warn, fail, refused, unavailable, timeout, timed out]
  # A replica waits to become the leader.
  standby:
    [attempting to acquire leader lease, new leader elected, entering standby mode,
     waiting to become leader, waiting for leadership, waiting to acquire leader,
     "not the leader. waiting", waiting indefinitely to obtain live lock, waiting to become live]
  # A replica has taken over.
  leading: [acquired lease, acquired lock, became the leader, became leader, is now live]

  # --- Compared with a line as it is written ---

  # Ends of files that look like an address if the number of a line follows.
  sourceFiles:
    [".go", ".py", ".js", ".mjs", ".ts", ".java", ".kt", ".scala", ".rb", ".rs", ".c", ".cc",
     ".cpp", ".cs", ".php", ".ex"]
  # Variables whose name is one word. Other such words are often data, as in `KeyError: 'EURO'`.
  commonVariables:
    [BUCKET, DATABASE, DOMAIN, DSN, ENV, ENVIRONMENT, HOME, HOST, HOSTNAME, NAMESPACE, PASSWORD,
     PORT, REGION, SECRET, STAGE, TOKEN, USER, USERNAME]
  # Starts of the lines with which PostgreSQL and others explain the line above.
  explainingLabels: ["DETAIL: ", "HINT: ", "detail: ", "hint: "]
  # Last parts of the paths of probes and scrapes. They succeed while the requests of users fail.
  probePaths:
    [health, healthz, healthy, healthcheck, live, livez, liveness, ready, readyz, readiness,
     metrics, ping, up]
  # The codes of gRPC for a fault of the server.
  grpcFailures: [Unknown, DeadlineExceeded, Unimplemented, Internal, Unavailable, DataLoss]
  # Istio or httpx sends a request to another server.
  outgoing: ["outbound|", "HTTP Request: "]
  # Starts of the lines with which Python joins two exceptions.
  chainStarts: [During handling of the above, The above exception was]
  # Starts of the lines of a stack trace.
  frameStarts: ["goroutine ", "created by ", "Traceback (most", Stack trace, "stack backtrace:"]
  # Starts of the indented lines of a stack trace.
  indentedFrameStarts: ["at ", "... ", "from ", "/"]
  # Starts of an address, and of the frames of PHP that have no file.
  codeStarts: ["0x", "[internal", "{main}"]
  # Starts of the answers that take the place of a log that cannot be read.
  readErrors:
    [unable to retrieve container logs, failed to try resolving symlinks,
     "Error from server (BadRequest)", "Request log error:",
     "error: a container name must be specified", a container name must be specified for pod,
     "Defaulted container \""]
  # An error of the API server is about the request for a log.
  logRequests:
    ["/containerLogs/", "pods/log", previous terminated container, is waiting to start,
     is not valid for pod]
  # Go and Ruby only pass on the status with which a proxy has refused the tunnel.
  tunnelRefusals:
    ["\": Forbidden", "\": Proxy Authentication Required", "403 \"Forbidden\"", "407 \"Proxy"]
  # An Ingress controller finds no Secret.
  missingSecret: [not found, does not exist, no object matching]
  # A client requests an API that the server does not have.
  unknownApi: [no matches for kind, the server could not find the requested resource]
  # A TLS server gets a request without TLS.
  requestWithoutTls:
    [HTTP request to an HTTPS server, plain HTTP request,
     first record does not look like a TLS handshake, "not an SSL/TLS record"]
  # A client uses TLS on a port without it.
  responseWithoutTls:
    [server gave HTTP response to HTTPS client, first record does not look like a TLS handshake]
  # Other errors of a client that speaks another protocol than its server.
  wrongProtocol:
    [malformed HTTP, error reading server preface, "http2: frame too large",
     does not implement the grpc health protocol, "remote error: tls"]

# Words that tell nothing in some contexts. Each word is listed once.
#   failure: a line of only these words tells that something has failed, but not what or why.
#   comparison: the errors of unrelated programs have these words in common.
#   status: any controller can say in these words that an object does not work.
fillers:
  - contexts: [failure, comparison, status]
    words: >-
      after an and application are at attempt be been by can cannot code could during err error
      errors fail failed failure for from has have in internal is last no not occurred of on or run
      service start starting status the this to unable was while with
  - contexts: [comparison, status]
    words: >-
      desc failing rpc
  - contexts: [failure, comparison]
    words: >-
      app call caused critical exception exit exiting fatal into level line main message most msg
      recent request server startup thread traceback unexpected unhandled warn warning when
  - contexts: [failure, status]
    words: >-
      a all attempts back but check complete completed context details due encountered initializing
      it its job log logs more one operation please problem process processing retry retrying
      running see time unknown up were will
  - contexts: [comparison]
    words: >-
      called client get http https panic post response uncaught url via
  - contexts: [failure]
    words: >-
      abort aborted aborting above as background because boot booting bye cancel canceled cancelled
      caught child close closed closing command continue core couldn crash crashed debug died down
      end ended engine execute executing execution exited finished found further gave giving go
      goodbye got graceful gracefully handle handler here info information init initialization
      initialize launch loop manager master next non now npm parent pid previous proc program
      received retries returned root runtime serve setup shut shutdown shutting sig signal something
      started stop stopped stopping system task terminated terminating too try trying unexpectedly
      unrecoverable went worker workers wrong zero
  - contexts: [status]
    words: >-
      active again any applied apply applying attach availability available backoff become being
      checks claim cluster component components composite condition conditions container containers
      controller create created creating current custom deadline degraded dependencies dependency
      dependent deployment desired did do does event events exceeded fails false following health
      healthy incomplete install instance instances issue issues least limit managed minimum mount
      mounted object objects operator out pending phase pod pods progress progressing provision
      provisioning reached ready reason reconcile reconciled reconciler reconciliation reconciling
      replica replicas replicaset resource resources restarting some specified stalled state
      statefulset still succeeded successfully sync synced syncing that there timed timeout
      unavailable unhealthy unready unsynced update updating upgrade volume volumes wait waiting
      workload yet
