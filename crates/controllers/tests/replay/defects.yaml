# Each case must fail with its `error`, and pass without its step `plant`. With `ends`, it runs until
# all incidents and alerts have ended.
start:
  - node: node-1
  - {deployment: "shop/cart, bank/ledger", replicas: 2}
cases:
  lost page:
    error: "invariant 1: pager has not rung for shop/cart"
    at 1s: [{plant: lost-trigger}]
    at 5s: [&crash {crash: shop/cart, lines: ["panic: there is no plan"]}]
    end: 3m15s
  lost page after a mild incident was closed:
    error: "invariant 1: pager has not rung for shop/cart"
    at 5s: [&partial {crash: shop/cart, pod: 1, lines: ["panic: there is no plan"]}]
    at 20s: [{person: shop/cart, does: resolve}, {plant: lost-trigger}]
    at 30s: [*crash]
    end: 3m40s
  lost page after a mild incident was snoozed:
    error: "invariant 1: pager has not rung for shop/cart"
    at 5s: [*partial]
    at 20s: [{person: shop/cart, does: snooze}, {plant: lost-trigger}]
    at 30s: [*crash]
    end: 3m40s
  lost page after an earlier outage has ended with its alert:
    error: "invariant 1: pager has not rung for shop/cart"
    at 5s: [{crash: shop/cart, revision: 1, lines: ["panic: there is no plan"]}]
    at 30s: [{rollout: shop/cart, env: {PLAN: b}}]
    at 6m10s: [*crash, {plant: lost-trigger}]
    end: 9m20s
  lost page of a new policy:
    error: "invariant 1: genie has not rung for shop/cart"
    invariants: [genie]
    at 5s: [*crash]
    at 20s:
      - plant: lost-trigger
      - &genie
        apply:
          apiVersion: platform.chatcli.io/v1alpha1
          kind: NotificationPolicy
          metadata: {name: genie, namespace: opsdeck}
          spec:
            channels: [{name: genie, type: opsgenie, config: {base_url: $RECEIVER/genie, api_key: secret-of-genie}}]
            rules: [{name: critical, severities: [critical], channels: [genie]}]
    end: 3m30s
  lost second level:
    error: "invariant 1: level 2 has not rung at pager for shop/cart"
    at 1s:
      - apply:
          apiVersion: platform.chatcli.io/v1alpha1
          kind: EscalationPolicy
          metadata: {name: night, namespace: opsdeck}
          spec:
            enabled: true
            levels:
              - {name: on-call, timeoutMinutes: 1, targets: [], notifyChannels: [chat]}
              - {name: lead, timeoutMinutes: 30, targets: [], notifyChannels: [pager]}
    at 5s: [*crash]
    at 20s: [{plant: lost-trigger}]
    end: 2m45s
  resolve during the outage:
    error: "invariant 1: pager has not rung for shop/cart"
    at 5s: [*crash]
    at 20s: [{plant: early-resolve}]
    end: 3m30s
  key of an acknowledged alert of Opsgenie:
    error: "invariant 1: genie has not rung for bank/ledger"
    invariants: [genie]
    at 1s: [*genie]
    at 5s: [*crash]
    at 20s:
      - {in-pager: shop/cart, channel: genie, does: acknowledge}
      - {in-pager: shop/cart, channel: pager, does: resolve}
      - plant: reused-key
    at 30s: [&other {crash: bank/ledger, lines: ["panic: index out of range"]}]
    end: 3m40s
  acknowledgement by nobody:
    error: "is acknowledged, but shop/cart is not"
    at 5s: [*crash]
    at 30s: [{plant: early-acknowledgement}]
    end: 35s
  lost acknowledgement:
    error: "invariant 2: shop/cart is acknowledged, but"
    at 5s: [*crash]
    at 30s: [{plant: lost-acknowledgement}, {person: shop/cart, does: acknowledge}]
    end: 45s
  key of another outage:
    error: "invariant 3: bank/ledger is added to the sent alert"
    at 5s: [*crash]
    at 20s: [{plant: reused-key}, *other]
    end: 1m30s
  second page:
    error: "invariant 3: nothing has happened"
    at 5s: [*crash]
    at 30s: [{plant: extra-page}]
    end: 35s
  second page after an acknowledgement:
    error: "invariant 3: nothing has happened"
    at 5s: [*crash]
    at 20s: [{person: shop/cart, does: acknowledge}]
    at 30s: [{plant: extra-page}]
    end: 35s
  second page for a flap:
    error: "invariant 3: nothing has happened"
    at 5s, 2m: [{unready: shop/cart, for: 80s}]
    at 2m30s: [{plant: extra-page}]
    end: 2m35s
  lost resolve:
    error: "invariant 4: an incident or an alert is still open"
    at 5s: [{crash: shop/cart, revision: 1, lines: ["panic: there is no plan"]}]
    at 30s: [{rollout: shop/cart, env: {PLAN: b}}, {plant: lost-resolve}]
    end: 5m
    ends: true
  incident that outlasts its fault beside another:
    error: "invariant 4: the incident of shop/cart outlasts its faults"
    at 5s: [{crash: shop/cart, for: 10s, lines: ["panic: there is no plan"]}]
    at 20s: [{plant: lasting-incident}]
    at 30s: [*other]
    end: 6m20s
  hidden incident:
    error: "invariant 5: shop/cart is down"
    at 5s: [*crash, {plant: hidden-incident}]
    end: 2m15s
  hidden incident after a recovery:
    error: "invariant 5: shop/cart is down"
    at 5s: [{unready: shop/cart, for: 10s}]
    at 3m: [*crash, {plant: hidden-incident}]
    end: 5m10s
  write without a vote:
    error: "invariant 6: a write to shop/cart has no approval"
    at 5s: &deploy
      - {rollout: shop/cart, env: {PLAN: gold}}
      - {crash: shop/cart, revision: 2, lines: ["panic: PLAN is invalid"]}
    at 30s: [{plant: forged-vote}, {approve: shop/cart}]
    end: 40s
  write with another diff:
    error: "invariant 6: a write to shop/cart has no approval"
    at 5s: *deploy
    at 30s: [{plant: other-diff}, {approve: shop/cart}]
    end: 40s
  second write:
    error: "invariant 6: a write to shop/cart has no approval"
    at 5s: *deploy
    at 30s: [{plant: repeated-write}, {approve: shop/cart}]
    end: 40s
  write during a freeze:
    error: "invariant 6: shop/cart is written during a freeze"
    at 5s: *deploy
    at 30s: [{plant: lost-freeze}, {freeze: start}, {person: shop/cart, does: approve}]
    end: 40s
  rejected change that still waits:
    error: "includes a rejected change"
    at 5s: *deploy
    at 30s: [{plant: lost-rejection}, {person: shop/cart, does: reject}]
    end: 1m
  fixed without a ready pod:
    error: "invariant 8: shop/cart is called fixed"
    at 5s: *deploy
    at 30s: [{approve: shop/cart}]
    at 35s: [*crash, {plant: early-fixed}]
    end: 40s
  why without the page:
    error: "invariant 10: about shop/cart and pager"
    at 5s: [*crash, {plant: forgotten-page}]
    end: 30s
  why without a page after a restart with failing writes:
    error: "invariant 10: about shop/cart and pager"
    at 1s: [{writes: down}]
    at 2s: [{restart: opsdeck}]
    at 3s: [{writes: up}]
    at 30s: [*crash, {plant: forgotten-page}]
    end: 1m30s
  why with a page that nobody has got:
    error: "invariant 10: about shop/cart and pager"
    at 5s: [*partial, {plant: invented-page}]
    end: 30s
  history without a snooze:
    error: "invariant 11: the history of cart"
    at 5s: [*crash]
    at 30s: [{person: shop/cart, does: snooze}, {plant: lost-action}]
    end: 35s
  history with an action twice:
    error: "has Comment at 2026-09-23T12:00:30Z 2 times"
    at 5s: [*crash]
    at 30s: [{person: shop/cart, does: comment}, {plant: repeated-action}]
    end: 35s
  shared incident without the votes of its workloads:
    error: "has Approve at 2026-09-23T12:01:00Z 0 times"
    at 5s: &push
      - {rollout: "shop/cart, bank/ledger", image: "registry.example.com/app:2.0"}
    at 20s: &pushed
      - {crash: "shop/cart, bank/ledger", revision: 2, lines: ["error while loading shared libraries: libz.so.1"]}
    at 1m: [{approve: shop/cart}, {plant: lost-member-fixes}]
    end: 1m5s
  post-mortem without the rollbacks:
    error: "invariant 11: the post-mortem lacks the write to"
    at 5s: *push
    at 20s: *pushed
    at 1m: [{approve: "shop/cart, bank/ledger"}, {plant: lost-write-in-post-mortem}]
    end: 8m
  share that a person has resolved without a name:
    error: "invariant 12: the share of"
    at 5s: *push
    at 20s: *pushed
    at 1m30s: [{person: group, does: resolve}, {plant: anonymous-resolution}]
    end: 1m35s
  recovery at a resolution by a person:
    error: "is called recovered at 2026-09-23T12:01:00Z, without a ready pod"
    at 5s: [*crash]
    at 1m: [{person: shop/cart, does: resolve}, {plant: false-recovery}]
    end: 1m5s
  reopened incident is broken after its fix:
    error: "is called broken, and all pods are ready"
    at 5s: [{rollout: shop/cart, env: {PLAN: gold}}]
    at 20s: [{crash: shop/cart, revision: 2, lines: ["panic: PLAN is invalid"]}]
    at 35s: [{person: shop/cart, does: resolve}]
    at 36s: [{person: shop/cart, does: reopen}]
    at 1m: [{approve: shop/cart}, {plant: always-broken}]
    end: 7m30s
  resolved incident without its error:
    error: "invariant 14"
    at 5s: [*crash]
    at 1m: [{person: shop/cart, does: resolve}, {plant: forgotten-error}]
    end: 1m5s
