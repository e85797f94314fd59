//! The values for single sign-on, retention and protected metrics.

use super::{environment, objects, of_kind};
use crate::helm::render;
use serde_json::{Value, json};

const SINGLE_SIGN_ON: &str = "
publicUrl: https://ops.example.com
oidc:
  issuer: https://sso.example.com:8444/realms/ops
  clientId: opsdeck
  clientSecret: {secretName: sso}
  groups: [{group: 'on', role: operator, namespaces: ['*-dev']}]
";

fn pod(objects: &[Value]) -> &Value {
    &of_kind(objects, "Deployment")["spec"]["template"]["spec"]
}

/// Returns the volume that has the file of a variable, and the name of that file.
pub(super) fn mounted<'a>(objects: &'a [Value], variable: &str) -> (&'a Value, &'a str) {
    let (_, path) = *environment(objects).iter().find(|(name, _)| *name == variable).unwrap();
    let (directory, file) = path.rsplit_once('/').unwrap();
    let find = |list: &'a Value, member: &str, value: &Value| {
        let mut entries = list.as_array().unwrap().iter();
        entries.find(|entry| entry[member] == *value).unwrap()
    };
    let pod = pod(objects);
    let mount = find(&pod["containers"][0]["volumeMounts"], "mountPath", &directory.into());
    (find(&pod["volumes"], "name", &mount["name"]), file)
}

#[test]
#[ignore = "needs helm"]
fn single_sign_on_gets_files_and_port() {
    let objects = objects(SINGLE_SIGN_ON);
    let (volume, file) = mounted(&objects, "OPSDECK_OIDC_CLIENT_SECRET_FILE");
    assert_eq!(volume["secret"]["secretName"], "sso");
    assert_eq!(
        volume["secret"]["items"],
        json!([{"key": "client-secret", "path": file}])
    );

    let (volume, file) = mounted(&objects, "OPSDECK_OIDC_GROUPS_FILE");
    let is_mounted = |it: &&Value| it["kind"] == "ConfigMap" && it["metadata"]["name"] == volume["configMap"]["name"];
    let config_map = objects.iter().find(is_mounted).unwrap();
    let groups: Value = serde_saphyr::from_str(config_map["data"][file].as_str().unwrap()).unwrap();
    assert_eq!(
        groups,
        json!([{"group": "on", "role": "operator", "namespaces": ["*-dev"]}])
    );

    let ports = &of_kind(&objects, "NetworkPolicy")["spec"]["egress"][0]["ports"];
    assert!(ports.as_array().unwrap().iter().any(|port| port["port"] == 8444));
}

#[test]
#[ignore = "needs helm"]
fn monitors_and_probes_follow_protected_metrics() {
    for (value, kind, member) in [
        ("podMonitor", "PodMonitor", "podMetricsEndpoints"),
        ("serviceMonitor", "ServiceMonitor", "endpoints"),
    ] {
        let monitoring = json!({value: true, "tls": true, "key": {"secretName": "scrape"}});
        let objects = objects(&json!({"monitoring": monitoring, "tls": {"secretName": "serving"}}).to_string());
        let endpoint = &of_kind(&objects, kind)["spec"][member][0];
        assert_eq!(endpoint["scheme"], "https");
        assert_eq!(
            endpoint["authorization"]["credentials"],
            json!({"name": "scrape", "key": "key"})
        );
        let ca = json!({"secret": {"name": "serving", "key": "ca.crt"}});
        assert_eq!(
            endpoint["tlsConfig"],
            json!({"serverName": "opsdeck.ops.svc", "ca": ca})
        );

        let (volume, _) = mounted(&objects, "OPSDECK_METRICS_KEY_FILE");
        assert_eq!(volume["secret"]["secretName"], "scrape");
        assert!(environment(&objects).contains(&("OPSDECK_METRICS_TLS", "true")));
        for probe in ["startupProbe", "livenessProbe"] {
            assert_eq!(pod(&objects)["containers"][0][probe]["httpGet"]["scheme"], "HTTPS");
        }
    }
}

#[test]
#[ignore = "needs helm"]
fn only_retention_may_delete_incidents() {
    let may_delete = |values| {
        let objects = objects(values);
        let mut rules = objects.iter().filter_map(|role| role["rules"].as_array()).flatten();
        let has = |list: &Value, word: &str| list.as_array().unwrap().contains(&word.into());
        rules.any(|rule| has(&rule["verbs"], "delete") && has(&rule["resources"], "issues"))
    };
    assert!(!may_delete("{}"));
    assert!(may_delete("retention: {incidents: 90d}"));
}

#[test]
#[ignore = "needs helm"]
fn incomplete_access_values_are_refused() {
    for (values, message) in [
        ("monitoring: {tls: true}".to_owned(), "needs a certificate"),
        (SINGLE_SIGN_ON.replace("clientId: opsdeck", ""), "set all three"),
        (
            SINGLE_SIGN_ON.replace("publicUrl: https://ops.example.com", ""),
            "set publicUrl",
        ),
        (SINGLE_SIGN_ON.replace("['*-dev']", "[]"), "namespaces"),
        (SINGLE_SIGN_ON.replace("namespaces", "namespace"), "namespace"),
        ("retention: {incidents: 3 months}".to_owned(), "incidents"),
    ] {
        let error = render("opsdeck", "ops", &values).expect_err(&values);
        assert!(error.contains(message), "{values}: {error}");
    }
}
