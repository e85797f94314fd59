use crate::{
    NOW, assert_says, cluster, diagnose,
    fixtures::{checkout, crashing, event, running},
};
use opsdeck_diagnosis::{Cause, ContainerRef, Finding, Severity, containers_to_explain};
use opsdeck_resources::built_in::Json as _;

/// Diagnoses the Deployment shop/checkout with a log of its container.
#[track_caller]
pub(crate) fn findings(yaml: &str, log: &[&str]) -> Vec<Finding> {
    let mut cluster = cluster(yaml);
    let container = ContainerRef {
        namespace: "shop".into(),
        pod: "checkout-7d4b-x2x7p".into(),
        container: "app".into(),
    };
    cluster
        .logs
        .add(container, log.iter().map(|line| (*line).to_owned()), true);
    diagnose(&cluster, NOW.parse().unwrap()).findings
}

/// Checks the cause of a crash with a line in the log.
#[track_caller]
fn assert_crash(cause: Cause, lines: &[&str]) {
    for line in lines {
        let log = [
            "Starting checkout",
            line,
            "    at Object.<anonymous> (/app/main.js:12:3)",
        ];
        let findings = findings(&checkout("{name: app}", &crashing("exitCode: 1")), &log);
        assert_eq!(findings[0].cause, cause, "{line}");
        assert_eq!(findings[0].evidence[0].text, *line);
    }
}

#[test]
fn refused_login_explains_crash() {
    assert_crash(
        Cause::DatabaseAuthenticationFailed,
        &[
            "Caused by: java.sql.SQLException: Access denied for user 'shop'@'10.0.0.1' (using password: YES)",
            "FATAL:  password authentication failed for user \"shop\"",
            "28P01: password authentication failed for user \"shop\"",
            "redis.exceptions.AuthenticationError: WRONGPASS invalid username-password pair or user is disabled.",
            "(AuthenticationFailed) Authentication failed.",
            "pymongo.errors.OperationFailure: Authentication failed., full error: {'codeName': 'AuthenticationFailed'}",
        ],
    );
}

#[test]
fn unreachable_database_explains_crash() {
    assert_crash(
        Cause::DatabaseUnreachable,
        &[
            "com.mysql.cj.jdbc.exceptions.CommunicationsException: Communications link failure",
            "dial tcp 10.96.0.7:3306: connect: connection refused",
            "Error: connect ECONNREFUSED 10.96.0.7:5432",
            "org.postgresql.util.PSQLException: Connection to db:5432 refused.",
            "psycopg2.OperationalError: connection to server at \"db\" (10.96.0.7), port 5432 failed: Connection refused",
            "redis.exceptions.ConnectionError: Error 111 connecting to cache:6379. Connection refused.",
            "MongoServerSelectionError: connect ETIMEDOUT 10.96.0.7:27017",
            "Npgsql.NpgsqlException: Failed to connect to 10.96.0.7:5432 ---> SocketException: Connection refused",
        ],
    );
}

#[test]
fn exhausted_connections_explain_crash() {
    assert_crash(
        Cause::DatabaseConnectionsExhausted,
        &[
            "ERROR 1040 (HY000): Too many connections",
            "FATAL:  sorry, too many clients already",
            "HikariPool-1 - Connection is not available, request timed out after 30000ms.",
            "sqlalchemy.exc.TimeoutError: QueuePool limit of size 5 overflow 10 reached, connection timed out, timeout 30.00",
            "The connection pool has been exhausted, either raise 'Max Pool Size' (currently 100)",
        ],
    );
}

#[test]
fn used_port_explains_crash() {
    assert_crash(
        Cause::PortConflict,
        &[
            "listen tcp :8080: bind: address already in use",
            "Error: listen EADDRINUSE: address already in use :::8080",
            "Web server failed to start. Port 8080 was already in use.",
            "OSError: [Errno 98] Address in use",
            "nginx: [emerg] bind() to 0.0.0.0:80 failed (98: Address in use)",
        ],
    );
}

#[test]
fn unknown_host_explains_crash() {
    assert_crash(
        Cause::DNSResolutionFailed,
        &[
            "dial tcp: lookup payments on 10.96.0.10:53: no such host",
            "Error: getaddrinfo ENOTFOUND payments",
            "java.net.UnknownHostException: payments",
            "socket.gaierror: [Errno -2] Name or service not known",
        ],
    );
}

#[test]
fn other_resources_explain_crash() {
    assert_crash(
        Cause::DiskFull,
        &["PANIC:  could not write to file \"pg_wal/xlogtemp.29\": No space left on device"],
    );
    assert_crash(
        Cause::OutOfMemory,
        &["FATAL ERROR: Reached heap limit Allocation failed - JavaScript heap out of memory"],
    );
    assert_crash(
        Cause::CommandNotFound,
        &["exec /app/checkout: no such file or directory"],
    );
    assert_crash(
        Cause::InvalidSecurityContext,
        &[
            "listen tcp :80: bind: permission denied",
            "nginx: [emerg] mkdir() \"/var/cache/nginx/client_temp\" failed (13: Permission denied)",
            "OSError: [Errno 30] Read-only file system: '/app/cache'",
        ],
    );
    assert_crash(
        Cause::CertificateExpired,
        &[
            "x509: certificate has expired or is not yet valid: current time 2026-01-01T11:58:00Z is after 2025-12-31T00:00:00Z",
        ],
    );
    assert_crash(
        Cause::ConfigKeyMissing,
        &[
            "panic: environment variable \"CART_SERVICE_ADDR\" not set",
            "Could not resolve placeholder 'DB_URL' in value \"${DB_URL}\"",
        ],
    );
}

#[test]
fn redis_folder_is_volume_problem() {
    let line = "1:M 01 Jan 2026 11:58:40.850 # Can't open or create append-only dir appendonlydir: Permission denied";
    assert_crash(Cause::VolumePermissionDenied, &[line]);
}

#[test]
fn refused_volume_access_explains_crash() {
    let container = "{name: app, volumeMounts: [{name: data, mountPath: /data}]}";
    let log = ["mkdir: cannot create directory '/data/queue': Permission denied"];
    let findings = findings(&checkout(container, &crashing("exitCode: 1")), &log);
    assert_eq!(findings[0].cause, Cause::VolumePermissionDenied);
}

#[test]
fn configured_database_address_is_no_error() {
    let log = ["redis: host=cache:6379 timeout=5000", "panic: nil pointer"];
    let findings = findings(&checkout("{name: app}", &crashing("exitCode: 2")), &log);
    assert_eq!(findings[0].cause, Cause::ApplicationCrash);
}

const READ_ONLY: &str = "ERROR: cannot execute INSERT in a read-only transaction";

#[test]
fn repeated_error_of_ready_container_is_medium() {
    let findings = findings(&checkout("{name: app}", &running("11:00:00", true)), &[READ_ONLY; 3]);
    assert_eq!(
        (findings[0].cause, findings[0].severity),
        (Cause::DatabaseReadOnly, Severity::Medium)
    );
}

#[test]
fn read_only_database_is_the_object() {
    let container = "{name: app, env: [{name: DATABASE, value: 'postgres://db:5432/shop'}]}";
    let database = "
---
kind: Service
metadata: {name: db, namespace: shop}
spec: {selector: {app: db}, ports: [{port: 5432}]}
---
kind: StatefulSet
metadata: {name: postgres, namespace: shop}
spec:
  replicas: 1
  selector: {}
  template:
    metadata: {labels: {app: db}}
    spec: {containers: [{name: postgres, ports: [{containerPort: 5432}]}]}
status: {replicas: 1, readyReplicas: 1}
";
    let yaml = checkout(container, &running("11:00:00", true)) + database;
    let findings = findings(&yaml, &[READ_ONLY; 3]);
    assert_eq!(findings[0].resource.name, "postgres");
    assert_eq!(findings[0].affected[0].name, "checkout");
}

#[test]
fn past_errors_of_ready_container_are_healthy() {
    let ready = checkout("{name: app}", &running("11:00:00", true));
    assert!(findings(&ready, &[READ_ONLY]).is_empty());

    let old_line = format!("2026-01-01T19:05:00.123456789+08:00 {READ_ONLY}");
    assert!(findings(&ready, &[old_line.as_str(); 3]).is_empty());

    let mut log = vec![READ_ONLY; 3];
    log.extend(["GET /cart 200"; 150]);
    assert!(findings(&ready, &log).is_empty());
}

#[test]
fn database_that_refuses_logins_is_healthy() {
    let database = checkout(
        "{name: app, ports: [{containerPort: 3306}]}",
        &running("11:00:00", true),
    );
    let log = ["[Note] Access denied for user 'root'@'10.0.0.9' (using password: NO)"; 3];
    assert!(findings(&database, &log).is_empty());
}

#[test]
fn log_explains_container_that_is_not_ready() {
    let waiting = checkout("{name: app}", &running("11:30:00", false));
    let refused = "dial tcp 10.96.0.7:5432: connect: connection refused";
    assert_eq!(findings(&waiting, &[refused])[0].cause, Cause::DatabaseUnreachable);

    let mut log = vec![refused];
    log.extend(["GET /cart 503"; 150]);
    assert_eq!(findings(&waiting, &log)[0].cause, Cause::ProbeFailed);
}

#[test]
fn database_error_explains_liveness_kill() {
    let text =
        "Liveness probe failed: Get \"http://10.0.0.1:8080/\": dial tcp 10.0.0.1:8080: connect: connection refused";
    let kill = event(
        "Killing",
        "11:58:30",
        "Container app failed liveness probe, will be restarted",
    );
    let events = event("Unhealthy", "11:58:30", text) + &kill;
    let cause = |declared_port: i32| {
        let container = format!(
            "{{name: app, ports: [{{containerPort: {declared_port}}}], livenessProbe: {{httpGet: {{port: 8080}}}}}}"
        );
        let yaml = checkout(&container, &crashing("exitCode: 143")) + &events;
        findings(&yaml, &["Communications link failure"])[0].cause
    };
    assert_eq!(cause(8080), Cause::DatabaseUnreachable);
    assert_eq!(cause(9090), Cause::LivenessProbePort);
}

/// A StatefulSet and a Service of the same name.
pub(crate) fn server(name: &str, port: i32, replicas: i32) -> String {
    format!(
        "
---
kind: Service
metadata: {{name: {name}, namespace: shop}}
spec: {{clusterIP: 10.96.0.7, selector: {{app: {name}}}, ports: [{{port: {port}}}]}}
---
kind: StatefulSet
metadata: {{name: {name}, namespace: shop}}
spec:
  replicas: {replicas}
  selector: {{}}
  template:
    metadata: {{labels: {{app: {name}}}}}
    spec: {{containers: [{{name: app, ports: [{{containerPort: {port}}}]}}]}}
status: {{replicas: {replicas}, readyReplicas: {replicas}}}
"
    )
}

#[test]
fn stopped_database_may_explain_crash() {
    let crash = checkout("{name: app}", &crashing("exitCode: 1"));
    let log = ["Communications link failure"];
    let stopped = findings(&(crash.clone() + &server("db", 3306, 0)), &log);
    // The error names no server, so the client keeps its own finding.
    let found = Vec::from_iter(stopped.iter().map(|it| (it.cause, it.resource.name.as_str())));
    assert_eq!(
        found,
        [(Cause::DatabaseUnreachable, "checkout"), (Cause::ScaledToZero, "db")]
    );
    assert_eq!(stopped[0].severity, Severity::Critical);
    assert!(stopped[0].detail.contains("db is failing too, and may be related"));
    let running = findings(&(crash + &server("db", 3306, 1)), &log);
    assert_eq!(running[0].cause, Cause::DatabaseUnreachable);
}

#[test]
fn repeated_dns_error_must_name_service() {
    let yaml = checkout("{name: app}", &running("11:00:00", true)) + &server("cart", 7070, 1);
    let error = "dial tcp: lookup cart on 10.96.0.10:53: i/o timeout";
    assert_eq!(findings(&yaml, &[error; 3])[0].cause, Cause::DNSResolutionFailed);
    assert!(findings(&yaml, &["dial tcp: lookup metadata.google.internal: no such host"; 3]).is_empty());
}

#[test]
fn unreachable_service_with_ready_pods_is_reported() {
    let yaml = checkout("{name: app}", &running("11:00:00", true)) + &server("cart", 7070, 1);
    for (error, resource, cause) in [
        ("connect: connection refused", "cart", Cause::RequestsFail),
        ("i/o timeout", "one", Cause::KubeProxyUnavailable),
    ] {
        let line = format!("cannot read the cart: dial tcp 10.96.0.7:7070: {error}");
        let findings = findings(&yaml, &[line.as_str(); 3]);
        assert_eq!(
            (findings[0].resource.name.as_str(), findings[0].cause),
            (resource, cause)
        );
        assert_eq!(findings[0].severity, Severity::Medium);
    }
    // The Service has no port 80, so the client is wrong.
    assert!(findings(&yaml, &["dial tcp 10.96.0.7:80: connect: connection refused"; 3]).is_empty());
}

#[test]
fn missing_variable_explains_crash() {
    assert_crash(
        Cause::ConfigKeyMissing,
        &[
            "fatal: DATABASE_URL is not set",
            "panic: environment variable \"PRODUCT_CATALOG_SERVICE_ADDR\" not set",
            "Error: JWT_SECRET must be set",
        ],
    );
    for line in [
        "WARN TRACING_URL is not set, tracing is off",
        "Error: the id is required",
    ] {
        let findings = findings(&checkout("{name: app}", &crashing("exitCode: 1")), &[line]);
        assert_eq!(findings[0].cause, Cause::ApplicationCrash, "{line}");
    }
}

#[test]
fn traceback_tells_variable_from_key() {
    for (file, key, cause) in [
        ("<frozen os>", "API_URL", Cause::ConfigKeyMissing),
        ("/usr/lib/python3.9/os.py", "PORT", Cause::ConfigKeyMissing),
        ("/app/rates.py", "EURO", Cause::ApplicationCrash),
        ("/app/plans.py", "PREMIUM_PLUS", Cause::ApplicationCrash),
    ] {
        let frame = format!("  File \"{file}\", line 9, in get");
        let error = format!("KeyError: '{key}'");
        let log = ["Traceback (most recent call last):", frame.as_str(), error.as_str()];
        let findings = findings(&checkout("{name: app}", &crashing("exitCode: 1")), &log);
        assert_eq!(findings[0].cause, cause, "{key}");
    }
}

#[test]
fn exception_with_time_belongs_to_its_error() {
    let log = [
        "2026-01-01 11:40:00 ERROR The catalog has two prices for one article",
        "2026-01-01 11:50:00 ERROR The query of the report has a syntax error",
        "2026-01-01 11:58:39 ERROR The license check has refused the start",
        "Traceback (most recent call last):",
        "  File \"/app/license.py\", line 9, in check",
        "LicenseError: seats were counted last on 2025-08-03 17:00:08",
    ];
    let findings = findings(&checkout("{name: app}", &crashing("exitCode: 1")), &log);
    let clues = &findings[0].clues;
    assert!(clues[0].text.contains("seats were counted"), "{clues:#?}");
    assert!(clues.iter().any(|it| it.text.contains("two prices")), "{clues:#?}");
}

#[test]
fn silent_dns_server_explains_crashes() {
    let yaml = |name: &str| {
        checkout(
            "{name: app}",
            &crashing("exitCode: 1, message: 'dial tcp: lookup db on 10.96.0.10:53: read udp: i/o timeout'"),
        )
        .replace("checkout", name)
    };
    let dns = "
---
kind: Service
metadata: {name: kube-dns, namespace: kube-system}
spec: {selector: {k8s-app: kube-dns}, ports: [{port: 53, protocol: UDP}]}
";
    let first = |yaml: &str| findings(yaml, &[]).remove(0);
    let finding = first(&(yaml("cart") + "\n---\n" + &yaml("search") + dns));
    assert_eq!(
        (finding.resource.name.as_str(), finding.cause),
        ("kube-dns", Cause::DNSResolutionFailed)
    );
    assert_eq!(finding.affected.len(), 2);
    assert_eq!(first(&(yaml("cart") + dns)).resource.name, "cart");
}

#[test]
fn large_workload_leaves_logs_for_others() {
    let first = checkout("{name: app}", &crashing("exitCode: 1"));
    let (_, pod) = first.split_once("---").unwrap();
    let yaml = [
        pod.replace("x2x7p", "zzzzz"),
        first.clone(),
        first.replace("checkout", "search"),
    ]
    .join("---");
    let containers = containers_to_explain(&cluster(&yaml), NOW.parse().unwrap());
    let pods: Vec<_> = containers.iter().map(|container| &container.pod).collect();
    assert_eq!(
        pods,
        ["checkout-7d4b-x2x7p", "search-7d4b-x2x7p", "checkout-7d4b-zzzzz"]
    );
}

#[test]
fn namespaces_take_turns_for_logs() {
    let crash = checkout("{name: app}", &crashing("exitCode: 1"));
    let mut cluster = cluster(&crash);
    let mut pod = cluster.pods.iter().next().unwrap().to_value();
    for number in 0..55 {
        pod["metadata"] = serde_json::json!({"namespace": "aaa", "name": format!("app-{number}")});
        cluster.add("Pod", vec![pod.clone()]).unwrap();
    }
    let containers = containers_to_explain(&cluster, NOW.parse().unwrap());
    assert_eq!((containers.len(), &*containers[1].pod), (56, "checkout-7d4b-x2x7p"));
}

#[test]
fn most_severe_log_comes_first() {
    use serde_json::json;
    let mut cluster = cluster(&checkout("{name: app}", &crashing("exitCode: 1")));
    let mut pod = cluster.pods.iter().next().unwrap().to_value();
    for (name, ready) in [("a-serving", 3), ("b-degraded", 2), ("c-down", 0)] {
        let owned_by = |kind| {
            let owner = json!({"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": "", "controller": true});
            json!({"namespace": "team", "name": name, "ownerReferences": [owner]})
        };
        let deployment = json!({
            "metadata": {"namespace": "team", "name": name},
            "spec": {"replicas": 3}, "status": {"readyReplicas": ready},
        });
        pod["metadata"] = owned_by("ReplicaSet");
        let set = json!({"metadata": owned_by("Deployment")});
        for (kind, object) in [("Deployment", deployment), ("ReplicaSet", set), ("Pod", pod.clone())] {
            cluster.add(kind, vec![object]).unwrap();
        }
    }
    let containers = containers_to_explain(&cluster, NOW.parse().unwrap());
    let pods = containers.iter().filter(|it| it.namespace == "team").map(|it| &*it.pod);
    assert_eq!(Vec::from_iter(pods), ["c-down", "b-degraded", "a-serving"]);
}

#[test]
fn repeated_certificate_warning_is_reported() {
    let yaml = checkout("{name: app}", &running("11:00:00", true));
    let warning = "WARN the server certificate will expire in 3 days";
    assert_eq!(findings(&yaml, &[warning; 3])[0].cause, Cause::CertificateExpiring);
    assert_eq!(findings(&yaml, &[warning]), []);
}

pub(crate) fn crash(container: &str, others: &str, line: &str) -> Finding {
    findings(&(checkout(container, &crashing("exitCode: 1")) + others), &[line]).remove(0)
}

#[test]
fn login_fix_names_secret() {
    let key = |variable: &str, secret: &str| {
        format!("{{name: {variable}, valueFrom: {{secretKeyRef: {{name: {secret}, key: pw}}}}}}")
    };
    for environment in [
        format!(
            "env: [{}, {}]",
            key("DB_PASSWORD", "shop-db"),
            key("SMTP_PASSWORD", "mail")
        ),
        "envFrom: [{secretRef: {name: shop-db}}, {secretRef: {name: mail}}]".into(),
    ] {
        let finding = crash(
            &format!("{{name: app, {environment}}}"),
            "",
            "Access denied for user 'shop'",
        );
        assert_says(&finding, &["the Secret shop-db"]);
        assert_eq!(
            finding.fix.unwrap().command.unwrap().to_string(),
            "kubectl edit -n shop secret/shop-db"
        );
    }
}

#[test]
fn full_database_is_found_without_address() {
    let databases = server("db", 5432, 1) + &server("cache", 6379, 1);
    let finding = crash("{name: app}", &databases, "FATAL:  sorry, too many clients already");
    assert_eq!(
        (&*finding.resource.name, &*finding.affected[0].name),
        ("db", "checkout")
    );

    let ambiguous = databases + &server("reports", 5432, 1);
    let finding = crash("{name: app}", &ambiguous, "FATAL:  sorry, too many clients already");
    assert_eq!(finding.resource.name, "checkout");
}

#[test]
fn full_pool_is_problem_of_client() {
    let line = "HikariPool-1 - Connection is not available, request timed out after 30000ms.";
    assert_eq!(
        crash("{name: app}", &server("db", 5432, 1), line).resource.name,
        "checkout"
    );
}

#[test]
fn format_error_names_architecture() {
    let node = "
---
kind: Node
metadata: {name: one, labels: {kubernetes.io/arch: arm64}}
status: {conditions: [{type: Ready, status: 'True'}]}
";
    let finding = crash("{name: app}", node, "exec /checkout: exec format error");
    assert_eq!(finding.cause, Cause::ImagePlatformMismatch);
    assert_says(&finding, &["not built for arm64", "node one"]);
}

#[test]
fn forbidden_request_names_permission() {
    let line = r#"err="leases.coordination.k8s.io is forbidden: User \"system:serviceaccount:shop:web\" cannot get resource \"leases\" in API group \"coordination.k8s.io\" in the namespace \"shop\"""#;
    let finding = crash("{name: app}", "", line);
    assert_eq!(finding.cause, Cause::APIAccessDenied);
    assert_says(&finding, &["get on leases of coordination.k8s.io", "shop/web"]);
}

#[test]
fn untrusted_certificate_explains_crash() {
    let lines = [
        "tls: failed to verify certificate: x509: certificate signed by unknown authority",
        "x509: cannot validate certificate for 10.0.1.7 because it doesn't contain any IP SANs",
    ];
    assert_crash(Cause::CertificateUntrusted, &lines);
    assert_eq!(
        findings(&checkout("{name: app}", &running("11:00:00", true)), &[lines[0]; 3]),
        []
    );
}

#[test]
fn client_of_repaired_database_gets_next_try() {
    let yaml = |ready_since: &str| {
        let pod = format!(
            "
---
kind: Pod
metadata: {{name: db-0, namespace: shop, ownerReferences: [{{kind: StatefulSet, name: db, uid: a, controller: true}}]}}
status: {{phase: Running, conditions: [{{type: Ready, status: 'True', lastTransitionTime: '2026-01-01T{ready_since}Z'}}]}}
"
        );
        checkout("{name: app}", &crashing("exitCode: 1")) + &server("db", 3306, 1) + &pod
    };
    let log = ["Communications link failure"];
    assert!(!findings(&yaml("11:59:00"), &log).iter().any(Finding::is_relevant));
    assert_eq!(findings(&yaml("11:50:00"), &log)[0].cause, Cause::DatabaseUnreachable);
}

#[test]
fn advice_fits_the_error() {
    for (line, advice) in [
        ("dial tcp: lookup pay.example: i/o timeout", "pods of the cluster DNS"),
        ("dial tcp: lookup pay.example: no such host", "Correct the host name"),
        (
            "(13)Permission denied: AH00072: make_sock: could not bind to address 0.0.0.0:80",
            "port of 1024 or higher",
        ),
        (
            "mkdir() \"/var/cache/app\" failed (13: Permission denied)",
            "no permission for /var/cache/app.",
        ),
    ] {
        let findings = findings(&checkout("{name: app}", &crashing("exitCode: 1")), &[line]);
        assert_says(&findings[0], &[advice]);
    }
}

#[test]
fn read_only_fix_fits_volume() {
    for (source, is_read_only, fix) in [
        ("persistentVolumeClaim: {claimName: queue}", false, "Check the storage"),
        (
            "persistentVolumeClaim: {claimName: queue}",
            true,
            "Remove readOnly from the volume data",
        ),
        ("emptyDir: {}", true, "Mount a writable volume"),
    ] {
        let container =
            format!("{{name: app, volumeMounts: [{{name: data, mountPath: /data, readOnly: {is_read_only}}}]}}");
        let spec = format!("spec: {{volumes: [{{name: data, {source}}}], containers:");
        let yaml = checkout(&container, &crashing("exitCode: 1")).replace("spec: {containers:", &spec);
        let findings = findings(
            &crate::fixtures::newly_created(&yaml),
            &["open /data/queue: read-only file system"],
        );
        let finding = findings
            .iter()
            .find(|finding| finding.cause == Cause::VolumePermissionDenied);
        assert_says(finding.unwrap(), &[fix]);
    }
}

#[test]
fn locked_data_is_quoted_before_later_errors() {
    let log = ["ERROR unable to lock /data/queue", "ERROR the store is not open"];
    let findings = findings(&checkout("{name: app}", &crashing("exitCode: 1")), &log);
    assert_eq!(findings[0].evidence[0].text, log[0]);
    assert_says(&findings[0], &["Recreate"]);
}

#[test]
fn failed_outside_name_leads_to_upstream() {
    for (host, advice) in [
        ("api.example.com", "Corefile"),
        ("cart.shop.svc", "pods of the cluster DNS"),
    ] {
        let line = format!("dial tcp: lookup {host} on 10.96.0.10:53: server misbehaving");
        assert_says(&crash("{name: app}", "", &line), &[advice]);
    }
}

#[test]
fn refused_default_account_gets_no_rights() {
    let accounts = "---\n{kind: ServiceAccount, metadata: {name: default, namespace: shop}}\n---\n\
        {kind: ServiceAccount, metadata: {name: mailer, namespace: shop, annotations: {iam.gke.io/gcp-service-account: a}}}";
    let yaml = checkout("{name: app}", &crashing("exitCode: 1")) + accounts;
    let finding = findings(&yaml, &["ERROR publish: rpc error: code = PermissionDenied"]).remove(0);
    assert_says(&finding, &["set serviceAccountName: mailer"]);
}

#[test]
fn outside_certificate_is_that_of_its_owner() {
    let yaml = checkout("{name: app}", &crashing("exitCode: 1"));
    for (error, advice) in [
        (
            "x509: certificate has expired or is not yet valid",
            "that of pay.example.com",
        ),
        ("remote error: tls: expired certificate", "Renew the certificate."),
    ] {
        let line = format!("FATAL Post \"https://pay.example.com/charge\": {error}");
        assert_says(&findings(&yaml, &[&line])[0], &[advice]);
    }
}
