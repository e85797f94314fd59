//! The tables of kubectl and of other tools.

use super::{pasted::excerpt, *};

/// Returns the titles of the findings in a text without objects.
#[track_caller]
fn summaries(text: &str) -> Vec<String> {
    let findings = excerpt(try_read(text)).findings;
    findings.into_iter().map(|finding| finding.summary.into()).collect()
}

#[test]
fn any_table_is_read_by_columns() {
    for (text, expected) in [
        (
            "NAME\tNAMESPACE\tREVISION\tUPDATED\tSTATUS\tCHART\ncart\tshop\t2\t2026-01-01 12:00:00 +0000 UTC\tfailed\tcart-1\n\
             web\tshop\t2\t2026-01-01 12:00:00 +0000 UTC\tdeployed\tweb-1",
            "HelmRelease shop/cart: failed",
        ),
        (
            "$ flux get kustomizations -n ops
NAME   REVISION  SUSPENDED  READY  MESSAGE
apps             False      False  kustomize build failed
infra  main@1    False      True   Applied without error
old              True       False  kustomize build failed",
            "Kustomization ops/apps: not ready",
        ),
        (
            "NAME        CLUSTER  NAMESPACE  PROJECT  STATUS     HEALTH
argo/cart   local    shop       default  Synced     Degraded
argo/web    local    shop       default  OutOfSync  Healthy",
            "Application argo/cart: Degraded",
        ),
        (
            "$ kubectl get backups.example.com -n shop\nNAME PHASE AGE\nnight PartiallyFailed 3h\nnoon Completed 9h",
            "Backup shop/night: PartiallyFailed",
        ),
        (
            "| NAME | READY | STATUS | RESTARTS |\n|---|---|---|---|\n| cart | 0/1 | Error | 3 |",
            "Pod cart: Error, 0 of 1 ready",
        ),
        (
            "$ kubectl get -A deploy | grep -v kube\nshop   cart   1/3   3   1   9d\nshop   web   3/3   3   3   9d",
            "Deployment shop/cart: 1 of 3 ready",
        ),
        (
            "NAME  REFERENCE        TARGETS        MINPODS  MAXPODS  REPLICAS  AGE
cart  Deployment/cart  cpu: 190%/50%  1        4        4         9d
web   Deployment/web   cpu: 40%/50%   1        4        4         9d
idle  Deployment/idle  <unknown>/5    1        4        0         9d",
            "HorizontalPodAutoscaler cart: autoscaler at its maximum",
        ),
        (
            "NAME         SERVICE   AVAILABLE                 AGE\nv1.a.test    ops/api   False (MissingEndpoints)  9d",
            "Resource v1.a.test: not available",
        ),
        ("cart 0/1 OOMKilled 137", "Pod cart: OOMKilled, 0 of 1 ready"),
    ] {
        assert_eq!(summaries(text), [expected]);
    }
}

#[test]
fn only_last_revision_of_helm_counts() {
    let history = |first: &str, second: &str| {
        let pods = "$ kubectl get pods\nNAME  READY  STATUS  RESTARTS  AGE\ncart  1/1  Running  0  9d";
        format!("$ helm history cart\nREVISION\tSTATUS\tDESCRIPTION\n1\t{first}\n2\t{second}\n{pods}")
    };
    let (bad, good) = (
        "failed\tUpgrade \"cart\" failed: context deadline exceeded",
        "deployed\tUpgrade complete",
    );
    assert_eq!(summaries(&history(bad, good)), [""; 0]);
    assert_eq!(summaries(&history(good, bad)).len(), 1);
    let with_log = format!("{good}\n2026-01-01T11:00:00Z ERROR no shards\n2026-01-01T11:00:01Z INFO stop");
    assert_eq!(summaries(&history(bad, &with_log)).len(), 1);
}

#[test]
fn young_row_is_still_starting() {
    let table = |age: &str| format!("NAME  READY  UP-TO-DATE  AVAILABLE  AGE\ncart  0/2  2  0  {age}\n");
    let young = excerpt(try_read(table("14s")));
    assert_eq!((young.findings.len(), young.starting.len()), (0, 1));
    assert_eq!(summaries(&table("14m")), ["Deployment cart: 0 of 2 ready"]);
    assert_eq!(summaries("cart  0/1  CrashLoopBackOff  1  14s").len(), 1);
}

#[test]
fn frame_is_removed_and_lines_joined() {
    let text = "┌──────────────── Describe(shop/cart) ────────────────┐
│ Events:                                             │
│   Warning  FailedMount  2m  kubelet  MountVolume.Se │
│ tUp failed for volume \"tls\" : secret \"tls\" not foun │
│ d                                                   │
└─────────────────────────────────────────────────────┘";
    let findings = excerpt(try_read(text)).findings;
    let message = "MountVolume.SetUp failed for volume \"tls\" : secret \"tls\" not found";
    assert_eq!(findings[0].evidence[0].text, message);

    let table = "│ NAME↑  PF  READY  STATUS   RESTARTS  AGE │
│ web    ●   1/1    Running         0  10d │
│ cart   ●   0/1    Error           7  10d │";
    assert_eq!(summaries(table), ["Pod cart: Error, 0 of 1 ready"]);
}

#[test]
fn row_without_state_is_no_log() {
    let found = excerpt(try_read("$ kubectl get ns -A | grep shop\nshop   Active   40d\n"));
    assert_eq!((found.tables, found.logs), (1, 0));
}

#[test]
fn later_table_ends_a_failure() {
    let after = |row: &str| {
        let table = "$ kubectl get pods\nNAME  READY  STATUS   RESTARTS  AGE\n";
        summaries(&format!("{table}cart  0/1    Running  0         14m\n{table}{row}")).len()
    };
    assert_eq!(after("cart  1/1    Running  0         18m"), 0);
    assert_eq!(after("cart  1/1    Running  0         9m"), 1);
    assert_eq!(after("cart  1/1    Running  1         18m"), 1);
}

#[test]
fn states_in_unknown_form_are_quoted() {
    let text = "$ kubectl get pods -o jsonpath=...\nweb Running\ncart Pending CreateContainerError\nmail Pending ImagePullBackOff";
    let findings = excerpt(try_read(text)).findings;
    assert_eq!(findings[0].evidence[0].text.lines().count(), 2, "{findings:?}");
}
