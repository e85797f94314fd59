//! New lines in the log of a pod that the fix ends.

use opsdeck_diagnosis::ContainerRef;

use super::{ERROR, beside, sample, shown};

const START: [&str; 2] = ["starting web 1.0", "listening on :8080"];

fn crashed_after(earlier: &[&str], lines: &[&str]) -> String {
    let mut cluster = beside(&[]);
    if !earlier.is_empty() {
        sample(&mut cluster, "web-0", 12, earlier);
    }
    let lines = lines.iter().map(|line| (*line).to_owned());
    cluster.logs.add(ContainerRef::new("shop", "web-1", "app"), lines, true);
    shown(&cluster)
}

#[test]
fn new_line_is_quoted() {
    for line in ["repacked 412 parcels", "412 Pakete umgepackt", "412件を変換しました"] {
        assert_eq!(
            crashed_after(&START, &["starting web 2.0", line, "listening on :9090", ERROR]),
            format!("New in the log of pod web-1, which this fix ends: {line}")
        );
    }
}

#[test]
fn start_and_own_error_are_omitted() {
    assert_eq!(crashed_after(&START, &["starting web 2.0", ERROR, "exit status 2"]), "");
    assert_eq!(crashed_after(&START, &["starting web 2.0", "Datei fehlt, Abbruch"]), "");
}

#[test]
fn without_earlier_log_only_series_counts() {
    assert_eq!(crashed_after(&[], &["starting web 2.0", ERROR]), "");
    assert_eq!(
        crashed_after(&[], &["lote 1 de 900", "lote 2 de 900", "lote 3 de 900"]),
        "Repeated in the log of pod web-1, which this fix ends: lote 3 de 900"
    );
}

#[test]
fn pod_that_stays_is_left_out() {
    let of_pod = |pod: &str| {
        let mut cluster = beside(&[]);
        sample(&mut cluster, "web-0", 12, &START);
        sample(
            &mut cluster,
            pod,
            3,
            &["holding 7 votes", "holding 9 votes", "GET /health 200 1.2 ms - 48"],
        );
        shown(&cluster)
    };
    assert_eq!(of_pod("web-0"), "");
    assert!(of_pod("web-1").ends_with(": holding 9 votes"));
}

#[test]
fn heartbeat_hides_no_later_line() {
    let remarks = crashed_after(&START, &["tick 1", "412 Pakete umgepackt", "tick 2", ERROR]);
    assert!(remarks.ends_with(": 412 Pakete umgepackt"), "{remarks}");
}

#[test]
fn stack_trace_and_kubelet_are_omitted() {
    for line in [
        "\tat java.base/java.lang.Thread.run(Thread.java:1583)",
        "unable to retrieve container logs for containerd://4f2a",
    ] {
        assert_eq!(
            crashed_after(&START, &[line, "listening on :8080", ERROR]),
            "",
            "{line}"
        );
    }
}
