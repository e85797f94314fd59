//! Tests that the command of a fix works on its object.

use crate::{assert_says, findings};
use opsdeck_diagnosis::{Finding, ResourceRef, Verb};

const NO_USER: &str = "state: {waiting: {reason: CreateContainerConfigError, message: 'container has runAsNonRoot and \
                       image will run as root'}}";
const NO_MEMORY: &str = "restartCount: 12, state: {waiting: {reason: CrashLoopBackOff}}, lastState: {terminated: \
                         {exitCode: 137, reason: OOMKilled}}";
const TEMPLATE: &str = "template: {spec: {containers: [{name: app}]}}";

fn owner(api_version: &str, kind: &str) -> String {
    format!("ownerReferences: [{{apiVersion: {api_version}, kind: {kind}, name: web, uid: a, controller: true}}]")
}

/// Returns the finding about a pod with a failing container, beside other objects.
fn finding(owner: &str, container: &str, status: &str, objects: &str) -> Finding {
    let yaml = format!(
        "
kind: Pod
metadata: {{name: web-0, namespace: shop, {owner}}}
spec: {{nodeName: one, containers: [{{name: {container}, resources: {{limits: {{memory: 64Mi}}}}}}]}}
status: {{phase: Pending, containerStatuses: [{{name: {container}, ready: false, {status}}}]}}
{objects}"
    );
    findings(&yaml).remove(0)
}

fn workload(kind: &str, metadata: &str) -> String {
    format!("---\nkind: {kind}\nmetadata: {{name: web, namespace: shop, {metadata}}}\nspec: {{{TEMPLATE}}}\n")
}

/// Returns the command of a finding, unless it only reads.
fn change(finding: &Finding) -> Option<String> {
    let fix = finding.fix.as_ref().unwrap();
    fix.command
        .as_ref()
        .filter(|it| !it.is_read_only())
        .map(ToString::to_string)
}

#[test]
fn stateful_set_keeps_its_command() {
    let finding = finding(
        &owner("apps/v1", "StatefulSet"),
        "app",
        NO_MEMORY,
        &workload("StatefulSet", ""),
    );
    assert!(
        change(&finding)
            .unwrap()
            .starts_with("kubectl set resources -n shop statefulset/web -c app")
    );
}

#[test]
fn immutable_objects_are_created_again() {
    let of_job = finding(&owner("batch/v1", "Job"), "app", NO_USER, &workload("Job", ""));
    for (finding, advice) in [
        (of_job, "delete the Job"),
        (finding("", "app", NO_USER, ""), "delete the pod"),
    ] {
        assert_eq!(change(&finding), None);
        assert_says(&finding, &[advice]);
    }
}

#[test]
fn static_pod_is_changed_on_node() {
    let finding = finding(&owner("v1", "Node"), "app", NO_MEMORY, "");
    assert_eq!(change(&finding), None);
    assert_says(&finding, &["manifest on the node one"]);
}

#[test]
fn custom_owner_is_edited_with_group() {
    let finding = finding(&owner("apps.kruise.io/v1beta1", "StatefulSet"), "app", NO_MEMORY, "");
    assert_eq!(
        change(&finding).as_deref(),
        Some("kubectl edit -n shop statefulset.apps.kruise.io/web")
    );
}

#[test]
fn workload_of_operator_is_not_edited() {
    let managed = workload("StatefulSet", &owner("monitoring.coreos.com/v1", "Prometheus"));
    let finding = finding(&owner("apps/v1", "StatefulSet"), "app", NO_MEMORY, &managed);
    assert_eq!(
        change(&finding).as_deref(),
        Some("kubectl edit -n shop prometheus.monitoring.coreos.com/web")
    );
}

#[test]
fn injected_container_is_not_set() {
    let injected = |name| {
        finding(
            &owner("apps/v1", "StatefulSet"),
            name,
            NO_MEMORY,
            &workload("StatefulSet", ""),
        )
    };
    let istio = injected("istio-proxy");
    assert_eq!(change(&istio).as_deref(), Some("kubectl edit -n shop statefulset/web"));
    assert_says(&istio, &["sidecar.istio.io/proxyMemoryLimit"]);
    let other = injected("tracer");
    assert_eq!(change(&other), None);
    assert_says(&other, &["a webhook injects it"]);
}

#[test]
fn each_argument_stays_one_word() {
    let name = "a b'; $(echo c) | d\n";
    let pod = ResourceRef::new("Pod", "x;y", name);
    let command = Verb::Logs.of(&pod).with(&["", name]);
    let script = format!("kubectl() {{ printf '<%s>' \"$@\"; }}; {command}");
    let output = std::process::Command::new("sh").args(["-c", &script]).output().unwrap();
    assert_eq!(
        String::from_utf8(output.stdout).unwrap(),
        format!("<logs><-n><x;y><pod/{name}><><{name}>")
    );
}

#[test]
fn forged_names_are_not_plausible() {
    for (verb, word, expected) in [
        (Verb::Patch, r#"{"spec":{"selector":{"app":"a; b"}}}"#, true),
        (Verb::Patch, r#"{"app":"a'; echo; '"}"#, false),
        (Verb::Get, "web-0", true),
        (Verb::Get, "{a,b}", false),
        (Verb::Get, "'a", false),
        (Verb::Get, "a\n", false),
        (Verb::Get, "$(echo)", false),
        (Verb::Get, "pods | sh", false),
    ] {
        assert_eq!(verb.with(&[word]).is_plausible(), expected, "{word}");
    }
}

#[test]
fn context_flag_fits_the_program() {
    let in_eu = |verb: Verb| verb.with(&["web"]).in_context("prod eu").to_string();
    assert_eq!(in_eu(Verb::HelmHistory), "helm history web --kube-context 'prod eu'");
    assert_eq!(in_eu(Verb::Get), "kubectl get web --context 'prod eu'");
}
