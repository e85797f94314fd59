//! Tests of the log line that a finding quotes first.

use crate::{
    NOW, assert_no_advice, assert_says, cluster, diagnose,
    fixtures::{checkout, crashing, event, running},
    logs::findings,
    runtime::phases,
};
use opsdeck_diagnosis::{Cause, ContainerRef};

#[track_caller]
fn assert_quote(log: &str, expected: &str) {
    let lines: Vec<_> = log.lines().collect();
    let finding = findings(&checkout("{name: app}", &crashing("exitCode: 1")), &lines).remove(0);
    assert_eq!(finding.cause, Cause::ApplicationCrash, "{log}");
    assert_eq!(finding.evidence[0].text, expected);
    assert!(!finding.fix.unwrap().text.contains("Read the log"));
}

#[test]
fn go_panic_is_quoted() {
    let frames = "main.(*Cart).load(0xc000012345, {0x1, 0x2})\n\t/src/cart.go:41 +0x1d\n".repeat(40);
    let log =
        format!("starting\npanic: assignment to entry in nil map\n\ngoroutine 1 [running]:\n{frames}exit status 2");
    assert_quote(&log, "panic: assignment to entry in nil map");
}

#[test]
fn rust_panic_is_joined_with_message() {
    assert_quote(
        "thread 'main' panicked at src/main.rs:4:5:\nno tenant given\nnote: run with `RUST_BACKTRACE=1`",
        "thread 'main' panicked at src/main.rs:4:5: no tenant given",
    );
}

#[test]
fn python_exception_is_quoted() {
    let log = "Traceback (most recent call last):
  File \"/app/main.py\", line 3, in <module>
    raise ValueError(\"bad rate\")
ValueError: bad rate
[2026-01-01 11:58:40 +0000] [1] [ERROR] Worker (pid:7) exited with code 3
[2026-01-01 11:58:40 +0000] [1] [ERROR] Shutting down: Master
gunicorn.errors.HaltServer: <HaltServer 'Worker failed to boot.' 3>";
    assert_quote(log, "ValueError: bad rate");
}

#[test]
fn java_root_cause_is_quoted() {
    let log = "11:58:39.120 ERROR 1 --- [main] o.s.boot.SpringApplication : Application run failed
org.springframework.beans.BeanCreationException: Error creating bean 'cart'
\tat org.springframework.Factory.create(Factory.java:10)
Caused by: java.lang.NumberFormatException: For input string: \"ten\"
\t... 12 more
11:58:39.300 INFO 1 --- [main] com.zaxxer.hikari.HikariDataSource : Shutdown completed.";
    assert_quote(
        log,
        "Caused by: java.lang.NumberFormatException: For input string: \"ten\"\n\
         Context: org.springframework.beans.BeanCreationException: Error creating bean 'cart'",
    );
}

#[test]
fn node_error_is_quoted() {
    let log = "    throw err;\nError: Cannot find module 'express'\n    at Module._load (node:internal:1:2)\n}\n\
               Node.js v22.1.0\nnpm error command failed";
    assert_quote(log, "Error: Cannot find module 'express'");
}

#[test]
fn level_decides_in_each_format() {
    for (line, expected) in [
        ("nginx: [emerg] directive \"lisen\" is not allowed here", None),
        ("F0101 11:58:40.000000       1 main.go:7] no shards", None),
        ("time=11:58:40 level=error msg=\"no shards\"", None),
        ("ERROR:root:no shards", None),
        ("cannot open log: too many open files", None),
        ("\x1b[31mFATA\x1b[0m[0000] no shards", Some("FATA[0000] no shards")),
        (
            r#"{"level":"error","msg":"start","error":"no shards"}"#,
            Some("start: no shards"),
        ),
        (
            r#"{"level":60,"msg":"start","err":{"message":"no shards"}}"#,
            Some("start: no shards"),
        ),
        ("2026-01-01T11:58:40.5Z ERROR no shards", Some("ERROR no shards")),
    ] {
        let log = format!("INFO starting\n{line}\nWARN cannot flush metrics\nINFO bye");
        assert_quote(&log, expected.unwrap_or(line));
    }
}

#[test]
fn usage_text_is_skipped() {
    let options = "  -rate int\n    \tinvalid rates are ignored\n".repeat(40);
    let log = format!("flag provided but not defined: -rat\nUsage of checkout:\n{options}");
    assert_quote(&log, "flag provided but not defined: -rat");
}

#[test]
fn log_without_error_gives_last_line() {
    assert_quote("loading rates\nloading carts", "loading carts");
}

#[test]
fn earlier_warning_is_no_cause() {
    let log = "WARN dial tcp: lookup tracing: no such host\npanic: index out of range";
    assert_quote(log, "panic: index out of range");
}

#[test]
fn termination_message_is_quoted() {
    let yaml = checkout("{name: app}", &crashing("exitCode: 1, message: license has ended"));
    assert_eq!(findings(&yaml, &["bye"])[0].evidence[0].text, "license has ended");
}

#[test]
fn unready_container_quotes_error_before_event() {
    let probe = "Readiness probe failed: HTTP probe failed with statuscode: 500";
    let container = "{name: app, readinessProbe: {httpGet: {port: 8080, path: /readyz}}}";
    let yaml = checkout(container, &running("11:30:00", false)) + &event("Unhealthy", "11:59:00", probe);
    let error = "E0101 11:59:00.000000 1 sync.go:14] \"Sync\" err=\"bad cursor\"";
    let notice = "I0101 11:59:10.000000 1 server.go:19] \"Failed probe\"";
    let finding = findings(&yaml, &[error, notice]).remove(0);
    assert_eq!([&finding.evidence[0].text, &finding.evidence[1].text], [error, probe]);
    assert_says(&finding, &["/readyz with status 500"]);
    assert_eq!(findings(&yaml, &[notice])[0].evidence[0].text, probe);
}

#[test]
fn next_run_does_not_hide_error() {
    for status in phases("exitCode: 1") {
        let mut cluster = cluster(&checkout("{name: app}", &status));
        let container = ContainerRef {
            namespace: "shop".into(),
            pod: "checkout-7d4b-x2x7p".into(),
            container: "app".into(),
        };
        cluster
            .logs
            .add(container.clone(), ["panic: no shards".to_owned()], true);
        cluster.logs.add(container, ["starting".to_owned()], false);
        let findings = diagnose(&cluster, NOW.parse().unwrap()).findings;
        assert_eq!(findings[0].evidence[0].text, "panic: no shards", "{status}");
    }
}

#[test]
fn error_with_remedy_precedes_general_errors() {
    for (error, advice) in [
        (
            "[1]: max virtual memory areas vm.max_map_count [65530] is too low",
            "sysctl vm.max_map_count",
        ),
        ("iptables-restore: unable to initialize table 'nat'", "NET_ADMIN"),
        (
            "ERROR no matches for kind \"Route\" in version \"example.com/v1\"",
            "CustomResourceDefinition",
        ),
        ("ModuleNotFoundError: No module named 'psycopg2'", "missing module"),
        (
            "./app: /lib/libc.so.6: version `GLIBC_2.34' not found",
            "runtime and the libraries",
        ),
        ("entrypoint.sh: line 4: 26 Illegal instruction", "another CPU type"),
        (
            "[emerg] socket() [::]:80 failed (97: Address family not supported by protocol)",
            "no IPv6",
        ),
        ("flag provided but not defined: -port", "Correct the arguments"),
        (
            "FATAL Not authorized to perform sts:AssumeRoleWithWebIdentity",
            "cloud role",
        ),
        ("# Bad file format reading the append only file", "restore a backup"),
        ("failed to create watcher: too many open files", "fs.inotify"),
        ("[FATAL] plugin/loop: Loop (127.0.0.1:5 -> :53) detected", "resolvConf"),
        ("initdb: error: directory \"/data\" exists but is not empty", "subPath"),
        (
            "ERROR Get \"https://10.43.0.1:443/api/v1/pods\": no route to host",
            "kube-proxy",
        ),
    ] {
        let yaml = checkout("{name: app}", &crashing("exitCode: 1"));
        let finding = findings(&yaml, &[error, "ERROR problem running manager"]).remove(0);
        assert_eq!(finding.evidence[0].text, error);
        assert_says(&finding, &[advice]);
    }
}

#[test]
fn survived_error_gets_no_remedy() {
    for log in [
        ["WARN vm.max_map_count [65530] is too low", "ERROR no shards"],
        ["ERROR too many open files", "panic: no shards"],
        [
            "starting",
            "ERROR Get \"https://pay.example:443/api/v1/cards\": i/o timeout",
        ],
    ] {
        let finding = findings(&checkout("{name: app}", &crashing("exitCode: 1")), &log).remove(0);
        assert_eq!(finding.evidence[0].text, log[1]);
        let is_timeout = log[1].ends_with("i/o timeout");
        if is_timeout {
            assert_says(&finding, &["pay.example"]);
        } else {
            assert_no_advice(&finding);
        }
    }
}

#[test]
fn tabs_between_fields_become_spaces() {
    assert_quote("11:58:40\tERROR\tsetup\tno shards", "11:58:40 ERROR setup no shards");
}

#[test]
fn indented_lines_continue_error() {
    assert_quote(
        "ERROR bad settings\n  rate: must be positive\nbye",
        "ERROR bad settings\nrate: must be positive",
    );
}
