# Words that programs of all kinds use. A phrase matches in any case, at the start of a word.
# Errors of a particular kind belong into log-patterns.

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

# A message of only these words tells that something has failed, but not what or why.
generic: >-
  a abort aborted aborting above after all an and app application are as at attempt attempts back background
  be because been boot booting but by bye call can cancel canceled cancelled cannot caught caused check child close
  closed closing code command complete completed context continue core could couldn crash crashed critical
  debug details died down due during encountered end ended engine err error errors exception execute executing
  execution exit exited exiting fail failed failure fatal finished for found from further gave giving go
  goodbye got graceful gracefully handle handler has have here in info information init initialization
  initialize initializing internal into is it its job last launch level line log logs loop main manager master
  message more most msg next no non not now npm occurred of on one operation or parent pid please previous problem proc
  process processing program received recent request retries retry retrying returned root run running runtime see
  serve server service setup shut shutdown shutting sig signal something start started starting startup status
  stop stopped stopping system task terminated terminating the this thread time to too traceback try trying
  unable unexpected unexpectedly unhandled unknown unrecoverable up warn warning was went were when while
  will with worker workers wrong zero
