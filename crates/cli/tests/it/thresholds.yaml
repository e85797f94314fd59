# Tables of the manual whose numbers come from constants. `make generate` writes them.
# {file::NAME} is a constant, {file::NAME.1} its second number, and {file::NAME%} a share in percent.
files:
  bounds: crates/diagnosis/src/expected/bounds.rs
  deviations: crates/diagnosis/src/rules/signals/deviations.rs
  errors: crates/diagnosis/src/rules/signals/errors.rs
  fault: crates/diagnosis/src/rules/signals/fault.rs
  moves: crates/diagnosis/src/rules/moves.rs
  nodes: crates/diagnosis/src/expected/nodes.rs
  node: crates/diagnosis/src/facts/node.rs
  outage: crates/diagnosis/src/rules/signals/outage.rs
  rounds: crates/cluster/src/signals.rs
  shift: crates/diagnosis/src/rules/signals/shift.rs
  signals: crates/diagnosis/src/rules/signals.rs
  time: crates/diagnosis/src/model/time.rs
  totals: crates/diagnosis/src/rules/signals/totals.rs
  usage: crates/diagnosis/src/rules/signals/usage.rs
  waiting: crates/diagnosis/src/rules/waiting.rs
pages:
  docs/reference/thresholds.md:
    rises: |
      | Signal | Rises by a factor of | And by at least |
      |---|---|---|
      | Share of failed requests | {deviations::FAILURES} | {deviations::FAILURES.1%} of all requests |
      | Share of rejected requests | {deviations::REJECTIONS} | {deviations::REJECTIONS.1%} of all requests |
      | Latency | {deviations::LATENCY} | {deviations::SEVERE_DELAY} s, or {deviations::NOTICED_DELAY} s if it persists for {fault::MIN_DELAY_TIME} |
      | Lines of one error | {errors::ERRORS} | {errors::ERRORS.1} a minute |
      | TCP retransmits of a node whose pods are slow or fail | {deviations::RETRANSMITS} | {deviations::RETRANSMITS.1} a second |

      The new level must also be {shift::PEAK_FACTOR} times the usual peaks. It needs this much data:

      | Source | Before the rise | After it |
      |---|---|---|
      | Metrics | {deviations::OF_METRICS} s | {deviations::OF_METRICS.1} s |
      | Logs | {deviations::OF_LOGS} s | {deviations::OF_LOGS.1} s |
      | Durations in logs | {deviations::LATENCY.2} s | {deviations::LATENCY.3} s |
    failures: |
      | Situation | Share of the requests |
      |---|---|
      | At any time; in metrics, for {deviations::MIN_OUTAGE_OF_METRICS} | {deviations::MOST_REQUESTS%} fail |
      | At least {totals::MIN_FAILED_REQUESTS} requests fail, for half a minute; in metrics, for {deviations::MIN_OUTAGE_OF_METRICS} | {totals::MIN_SHARES.0%} fail |
      | At least {totals::MIN_FAILED_OF_RISE} requests in a log fail, after at most {totals::MAX_USUAL_SHARE%} before | {totals::SHARES_OF_RISE.0%} fail |
      | One pod logs an error, and another does not | {deviations::FAILURES.1%} fail |
      | In a new pod | {deviations::NEARLY_ALL_REQUESTS%} are rejected |
      | In a new pod whose log names the reason | {deviations::REJECTIONS.1%} are rejected |
    critical: |
      | Failed requests are `critical` if | Aborted requests |
      |---|---|
      | {outage::MIN_SHARE%} fail for {outage::MIN_DURATION}. These must be at least {outage::MIN_FAILED} requests, and at least {outage::MIN_FACTOR} times the usual share. | do not count |
      | {deviations::TOTAL_OUTAGE%} fail | count, because a server that hangs shows nothing else |
    latency: |
      | Traffic | What counts |
      |---|---|
      | Fewer than {deviations::MIN_TIMED_REQUESTS} requests since the rise | Nothing |
      | Below {deviations::FEW_REQUESTS} requests a second | The median |
      | Below {deviations::MANY_REQUESTS} requests a second | Also p90 or p95, if it rises by a factor of {deviations::CLEAR_FACTOR} |
      | More | The median, p90 or p95 |
    errors: |
      | Error | Is a problem |
      |---|---|
      | An error whose rate rises after {errors::MIN_QUIET_TIME} of logs | after {errors::MIN_ERROR_SECONDS} s |
      | An exception that began with a change and persists for half a minute | from {totals::OF_EXCEPTIONS} lines a minute, with at most {totals::OF_EXCEPTIONS.1} other lines for each |
      | Any other error that began with a change and persists for half a minute | from {totals::OF_OTHER_ERRORS} lines a minute, with at most {totals::OF_OTHER_ERRORS.1} other lines for each |
    usage: |
      | Usage | Is reported |
      |---|---|
      | CPU is throttled, or at {usage::AT_CPU_LIMIT%} of its limit | if requests are slower |
      | CPU rises by a factor of {usage::STEEP_RISES.1}, to {usage::STEEP_RISES%} of its limit | after {usage::MIN_SURGE_SECONDS} s, if requests take {usage::SLOWDOWN} times as long and {usage::SLOWDOWN.1} s more |
      | CPU rises by a factor of {usage::STEEP_RISES.3}, to {usage::STEEP_RISES.2%} of its limit | under the same conditions as the row above |
      | Memory is at {usage::AT_MEMORY_LIMIT%} of its limit | in the advice for slow requests |
      | A volume is {signals::FULL_VOLUME%} full | even without other symptoms |
    rounds: |
      | | Round | Budget | Time limit for logs |
      |---|---|---|---|
      | `diagnose`, `fix`, `mcp`: first round | at once | 200 workloads | {rounds::FIRST_ROUND_TIMEOUT} |
      | `diagnose`, `fix`, `mcp`: later rounds | every 5 s | 50 requests | {rounds::ROUND_TIMEOUT} |
      | Each replica of the server | every 10 s | 40 to 500 requests | {rounds::ROUND_TIMEOUT} |
    waits: |
      | State | Reported after |
      |---|---|
      | The kubelet or a controller reports an error | {waiting::RETRY_TIME} |
      | No error | {waiting::START_TIME} |
      | An image is being pulled | {waiting::MAX_PULL_TIME} |
      | A startup probe or an initial delay allows more time | that time, at most {waiting::MAX_PROBE_BUDGET} |
    expected: |
      | State | Becomes an incident |
      |---|---|
      | A previously working Service or route has no ready pod | after {time::MAX_LOSS_TIME} at the latest, or {moves::MOVE_TIME} if a drain or a spot node has taken its last replica |
      | The Service's pods are flapping, with recoveries shorter than {time::RECOVERY_TIME} | once the total downtime reaches {time::FLAPPING_DOWNTIME} |
      | A standby takes over a Service, and its clients fail | after {bounds::SWITCHOVER_TIME} |
      | A cordoned node is not ready, or pods wait for it while other pods are ready | after {time::MAINTENANCE_TIME} |
      | A spot node is not ready | if it is not deleted within {nodes::RECLAIM_TIME} |
      | A workload loses its last replica with a cordoned or spot node | after {moves::MOVE_TIME} |
      | Any other node is not ready | after {time::RETURN_TIME}, or {nodes::HEARTBEAT_SPREAD} if a workload has lost its last replica |
      | A client cannot connect to ready pods whose logs cannot be read, as on a dead node | after {nodes::MARKING_TIME} |
      | A client's requests fail because its server has just lost its last ready pod | after {time::PROBE_REPORT_TIME} at the latest |
      | A node joins | after {node::START_TIME} |
      | Node agents are starting after a reboot | after {time::RECOVERY_TIME} |
      | Pods have waited for a node, zone or pool that has returned, and are still not scheduled | after {time::SCHEDULING_TIME} |
      | A single replica is replaced by an identical pod, and its clients fail | after {moves::MOVE_TIME} |
      | There is no node for the replacement pod | after the {moves::AUTOSCALER_DELAY} that an autoscaler needs to request one |
      | The replacement pod is ready, and its clients are reconnecting | after {time::RETURN_TIME} to {time::RECOVERY_TIME}, plus the back-off of a crashed container. A client whose log cannot be read gets {moves::MOVE_TIME}. |
      | A pod starts | after 1.5 times the workload's earlier startup time, plus {time::MARGIN} |
      | A new application has never served traffic | after {waiting::START_TIME}, or {time::RELEASE_TIME} while a dependency starts. A missing image, missing configuration or four restarts cut the wait short. |
      | A standalone Job or pod fails | if it is a Helm or Argo CD hook, if an init container names it, or with `incidents.singleRuns` |
      | A CronJob run fails | at once |
      | A CronJob run loses its pod to a drain or a lost node, and the next run is due soon | {time::EFFECT_TIME} after the last success |
      | A namespace is being deleted | if the deletion is stuck |
      | A DaemonSet selects no node | never, because that is the usual way to stop one |
