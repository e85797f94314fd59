//! The parts of an incident that a caller with one namespace gets.

use opsdeck_api::{
    access::Scope,
    clue::Check,
    diagnosis::{CommandFacts, EvidenceOrigin},
    fix::FixSettings,
    request::EditBody,
};
use opsdeck_diagnosis::{
    CheckResult, Clue, Cluster, Command, ContainerRef, Evidence, Finding, ResourceRef, Verb as CommandVerb, diagnose,
};
use opsdeck_domain::history::Sources;
use opsdeck_domain::shares::AnyIncident;
use opsdeck_domain::{
    incidents::evidence::{findings::sanitized, redaction, report},
    postmortem::{
        PostMortemError,
        content::Facts,
        editing,
        writing::{PostMortemWrite, next_write},
    },
    storage::stored::keys,
};
use opsdeck_resources::{AIInsight, Issue, PostMortem, Verb};
use opsdeck_testkit::fixtures::{self, noon};
use serde_json::{Value, json};

fn scope(namespaces: &[&str]) -> Scope {
    Scope::Namespaces(namespaces.iter().map(ToString::to_string).collect())
}

fn object(kind: &str, namespace: &str, name: &str) -> Value {
    json!({"kind": kind, "namespace": namespace, "name": name})
}

/// Returns a resolved incident of Deployment shop/checkout with changes inside and outside of shop.
fn issue() -> Issue {
    let changed = [
        object("Deployment", "bank", "teller"),
        object("Deployment", "shop", "checkout"),
        object("Node", "", "worker"),
        object("Service", "shop", "cart"),
    ];
    let changes = changed.map(|resource| json!({"resource": resource, "field": "spec.a", "to": "2", "time": noon()}));
    let issue = fixtures::incident().critical().resolved();
    let mut issue = Issue::clone(&issue.annotated(keys::CHANGES, &json!(changes).to_string()));
    issue.status.get_or_insert_default().resolved_at = Some(noon());
    issue
}

/// Returns an insight without a report, as older releases wrote it.
fn old_insight(affected: &str) -> AIInsight {
    let mut insight = json!(*fixtures::insight());
    insight["spec"]["provider"] = "rules".into();
    insight["status"] = json!({
        "analysis": "It fails.\n\nevent of pod teller-0:\n  refused",
        "logAnalysis": "log of container teller:\n  refused",
        "recommendations": ["Roll back to revision 3 of Deployment bank/teller.\nkubectl rollout undo -n bank deployment/teller"],
        "blastRadiusPrediction": affected,
    });
    serde_json::from_value(insight).unwrap()
}

fn own_postmortem(status: Value) -> PostMortem {
    let mut postmortem = json!(*fixtures::postmortem().labelled("app.kubernetes.io/managed-by", "opsdeck"));
    postmortem["spec"]["resource"] = json!(issue().spec.resource);
    postmortem["status"] = status;
    serde_json::from_value(postmortem).unwrap()
}

#[test]
fn text_masks_only_foreign_objects() {
    for (text, expected) in [
        (
            "Pod bank/a.b uses the port of Pod shop/c.",
            "Pod *** uses the port of Pod shop/c.",
        ),
        ("It belongs to the claim bank/data.", "It belongs to the claim ***."),
        (
            "another problem (Node one: not ready)",
            "another problem (Node ***: not ready)",
        ),
        (
            "(Namespace bank: full), (Namespace shop: full)",
            "(Namespace ***: full), (Namespace shop: full)",
        ),
        (
            "The image team/app lacks nvidia.com/gpu.",
            "The image team/app lacks nvidia.com/gpu.",
        ),
    ] {
        assert_eq!(redaction::text(text, &scope(&["shop"])), expected);
        assert_eq!(redaction::text(text, &Scope::Cluster), text);
    }
}

#[test]
fn report_follows_scope_of_caller() {
    let (issue, insight) = (issue(), old_insight("Deployment bank/teller\nDeployment shop/cart"));
    let counts = |scope| {
        let report = redaction::report(&issue, Some(&insight), &scope);
        let has_command = report.fix.unwrap().command.is_some();
        (
            report.affected_count,
            report.changes.len(),
            report.evidence.len(),
            has_command,
        )
    };
    assert_eq!(counts(Scope::Cluster), (2, 4, 2, true));
    assert_eq!(counts(scope(&["shop", "bank"])), (2, 3, 2, true));
    assert_eq!(counts(scope(&["shop"])), (1, 2, 0, false));
}

const REQUEST: &str = "Content-Type text/html from GET api/v1/points";

/// Returns a cluster whose pod shop/checkout crashes after a line of its log, and its finding.
fn crash(line: &str) -> (Cluster, Finding) {
    let status = json!({
        "name": "app", "ready": false, "restartCount": 9, "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"exitCode": 1, "finishedAt": noon()}},
    });
    let pod = json!({
        "metadata": {"name": "checkout", "namespace": "shop", "creationTimestamp": "2020-01-01T00:00:00Z"},
        "spec": {"nodeName": "one", "containers": [{"name": "app"}]},
        "status": {"phase": "Running", "containerStatuses": [status]},
    });
    let mut cluster = Cluster::default();
    cluster.add("Pod", vec![pod]).unwrap();
    let namespaces = ["api", "bank", "shop"].map(|name| json!({"metadata": {"name": name}}));
    cluster.add("Namespace", namespaces.to_vec()).unwrap();
    let container = ContainerRef {
        namespace: "shop".into(),
        pod: "checkout".into(),
        container: "app".into(),
    };
    cluster.logs.add(container, [line.to_owned()], true);
    let finding = diagnose(&cluster, noon()).findings.remove(0);
    (cluster, finding)
}

fn fact(origin: EvidenceOrigin, (kind, namespace, name): (&str, &str, &str), text: &str) -> Evidence {
    Evidence {
        source: format!("place in {name}").into(),
        text: text.into(),
        time: None,
        origin,
        object: ResourceRef::new(kind, namespace, name),
        container: None,
    }
}

/// Returns an insight with the report of a finding. Its status quotes all facts.
fn insight_of(finding: &Finding, cluster: &Cluster) -> AIInsight {
    let affected: Vec<_> = finding.affected.iter().map(ToString::to_string).collect();
    let mut insight = old_insight(&affected.join("\n"));
    let quotes = finding
        .evidence
        .iter()
        .map(|fact| format!("\n\n{}:\n  {}", fact.source, fact.text));
    insight.status.as_mut().unwrap().analysis = finding.detail.to_string() + &String::from_iter(quotes);
    let report = json!(report::of_finding(finding, cluster, noon())).to_string();
    let annotations = insight.metadata.annotations.get_or_insert_default();
    annotations.insert(keys::REPORT.into(), report);
    insight
}

fn facts_for(namespaces: &[&str], insight: &AIInsight) -> Vec<String> {
    let report = redaction::report(&issue(), Some(insight), &scope(namespaces));
    assert_eq!(report.mentions, None);
    report.evidence.into_iter().map(|fact| fact.text).collect()
}

#[test]
fn own_evidence_arrives_undamaged() {
    let (cluster, mut finding) = crash(REQUEST);
    finding.detail = format!("The probe gets {REQUEST}.").into();
    (finding.evidence).push(fact(EvidenceOrigin::Event, ("Pod", "shop", "checkout"), REQUEST));
    let insight = insight_of(&finding, &cluster);
    assert_eq!(
        facts_for(&["shop"], &insight),
        [REQUEST, "Terminated, exit code 1", REQUEST]
    );
    let report = redaction::report(&issue(), Some(&insight), &scope(&["shop"]));
    assert_eq!(finding.detail, report.cause);
    let status = redaction::insight(&insight).unwrap().status.unwrap();
    assert_eq!(status.analysis.matches(REQUEST).count(), 2, "{status:?}");
    assert_eq!(status.log_analysis, format!("log of container app:\n  {REQUEST}"));
}

#[test]
fn limited_caller_loses_only_foreign_facts() {
    use EvidenceOrigin::{Log, Status};
    let (cluster, mut finding) = crash("panic: no key");
    finding.affected.push(ResourceRef::new("Deployment", "bank", "teller"));
    finding.evidence.extend([
        fact(Log, ("Pod", "bank", "teller-0"), "refused"),
        fact(Status, ("Node", "", "worker"), "it is full"),
        fact(Status, ("Application", "shop", "all"), "waiting for teller-0."),
    ]);
    let insight = insight_of(&finding, &cluster);
    let own = ["panic: no key", "Terminated, exit code 1"];
    assert_eq!(facts_for(&["shop"], &insight), own);
    assert_eq!(
        facts_for(&["shop", "bank"], &insight)[2..],
        ["refused", "waiting for teller-0."]
    );
    let redacted = redaction::insight(&insight).unwrap();
    let text = json!(redacted).to_string();
    assert!(own.iter().all(|fact| text.contains(fact)), "{text}");
    assert!(
        ["teller", "worker", "refused", "full"]
            .iter()
            .all(|word| !text.contains(word)),
        "{text}"
    );
    assert_eq!(redaction::insight(&redacted), None);
}

fn clue(origin: EvidenceOrigin, (kind, namespace, name): (&str, &str, &str), text: &str) -> Clue {
    Clue {
        source: format!("place in {name}").into(),
        text: text.into(),
        origin,
        object: ResourceRef::new(kind, namespace, name),
        container: None,
        count: 1,
        first_time: None,
        last_time: None,
        reasons: Vec::new(),
    }
}

fn check((kind, namespace, name): (&str, &str, &str), text: &str) -> CheckResult {
    CheckResult {
        check: Check::Calls,
        text: text.into(),
        object: ResourceRef::new(kind, namespace, name),
    }
}

#[test]
fn limited_caller_loses_foreign_clues_and_checks() {
    let (cluster, mut finding) = crash("panic: no key");
    let own = ("Pod", "shop", "checkout");
    finding.clues = vec![
        clue(EvidenceOrigin::Log, ("Pod", "bank", "teller-0"), "refused"),
        clue(EvidenceOrigin::Event, own, "Preempted by Pod bank/teller-1"),
        clue(EvidenceOrigin::Log, own, REQUEST),
    ];
    finding.ruled_out = vec![
        check(("Node", "", "worker"), "17 other pods healthy"),
        check(("Deployment", "bank", "teller"), "healthy"),
        check(own, "Pod bank/teller-2 is ready"),
    ];
    let insight = insight_of(&finding, &cluster);
    let texts = |scope: Scope| {
        let report = redaction::report(&issue(), Some(&insight), &scope);
        let checks = report.ruled_out.into_iter().map(|check| check.text);
        report
            .clues
            .into_iter()
            .map(|clue| clue.text)
            .chain(checks)
            .collect::<Vec<_>>()
    };
    assert_eq!(
        texts(scope(&["shop"])),
        ["Preempted by Pod ***", REQUEST, "Pod *** is ready"]
    );
    assert_eq!(texts(Scope::Cluster).len(), 6);
    let redacted = redaction::insight(&insight).unwrap();
    let text = json!(redacted).to_string();
    assert!(
        ["teller", "worker", "refused"].iter().all(|word| !text.contains(word)),
        "{text}"
    );
    assert_eq!(redaction::insight(&redacted), None);
}

#[test]
fn clues_lose_credentials_of_their_namespace() {
    let (mut cluster, mut finding) = crash("panic: no key");
    let container = json!({"name": "app", "env": [{"name": "TOKEN", "value": "swordfish"}]});
    let pod = json!({"metadata": {"name": "teller", "namespace": "bank"}, "spec": {"containers": [container]}});
    cluster.add("Pod", vec![pod]).unwrap();
    let teller = ("Pod", "bank", "teller");
    finding.clues = vec![clue(
        EvidenceOrigin::Log,
        teller,
        "swordfish: \x1b[36mpassword\x1b[0m=hunter2",
    )];
    finding.ruled_out = vec![check(teller, "postgres://app:hunter2@db takes swordfish")];
    let mut diagnosis = diagnose(&cluster, noon());
    diagnosis.findings = vec![finding];
    let finding = sanitized(diagnosis, &cluster).findings.remove(0);
    assert_eq!(finding.clues[0].text, "***: password=***");
    assert_eq!(finding.ruled_out[0].text, "postgres://app:***@db takes ***");
}

#[test]
fn path_and_command_lose_foreign_objects() {
    let (cluster, mut finding) = crash("panic: nil map");
    let [own, foreign] = ["shop", "bank"].map(|namespace| object("Deployment", namespace, "web"));
    let steps =
        json!([{"role": "Affected", "resource": foreign}, {"role": "Affected", "resource": own, "dependsOn": foreign}]);
    finding.path = serde_json::from_value(steps).unwrap();
    finding.fix.as_mut().unwrap().command.as_mut().unwrap().namespace = "bank".into();
    let insight = insight_of(&finding, &cluster);
    let report = redaction::report(&issue(), Some(&insight), &scope(&["shop"]));
    assert_eq!(json!(report.path), json!([{"role": "Affected", "resource": own}]));
    assert!(
        !json!((report, redaction::insight(&insight)))
            .to_string()
            .contains("bank")
    );
}

/// Returns an insight whose fix has a command.
fn insight_with(command: Command) -> AIInsight {
    let (cluster, mut finding) = crash("panic: nil map");
    finding.fix.as_mut().unwrap().command = Some(command);
    insight_of(&finding, &cluster)
}

fn edit_report(insight: &mut AIInsight, edit: impl FnOnce(&mut Value)) {
    let annotations = insight.metadata.annotations.as_mut().unwrap();
    let mut report: Value = serde_json::from_str(&annotations[keys::REPORT]).unwrap();
    edit(&mut report);
    annotations.insert(keys::REPORT.into(), report.to_string());
}

/// Returns an insight as the releases before `commandFacts` have stored it.
fn insight_without_facts(text: &str, command: &str, is_read_only: bool) -> AIInsight {
    let mut insight = insight_with(CommandVerb::Get.with(&["pods"]));
    edit_report(&mut insight, |report| {
        report.as_object_mut().unwrap().remove("commandFacts").unwrap();
        report["fix"] = json!({"text": text, "command": command, "readOnly": is_read_only});
    });
    insight
}

#[track_caller]
fn assert_only_bank_sees_command(insight: &AIInsight) {
    let of_both = redaction::report(&issue(), Some(insight), &scope(&["shop", "bank"]));
    assert_eq!(of_both.command_facts, None);
    assert!(of_both.fix.unwrap().command.unwrap().contains("-n bank"));
    let of_shop = redaction::report(&issue(), Some(insight), &scope(&["shop"]));
    let redacted = redaction::insight(insight).unwrap();
    let text = json!([json!(of_shop), json!(redacted)]).to_string();
    assert!(!text.contains("bank"), "{text}");
    assert_eq!(redaction::insight(&redacted), None);
}

#[test]
fn foreign_namespace_in_arguments_hides_command() {
    assert_only_bank_sees_command(&insight_with(CommandVerb::Top.with(&["pods", "-n", "bank"])));
}

#[test]
fn old_report_hides_foreign_command() {
    let command = "kubectl get pods -n bank | grep bank";
    assert_only_bank_sees_command(&insight_without_facts("Look.", command, true));
}

#[test]
fn facts_of_replaced_command_are_ignored() {
    let mut insight = insight_with(CommandVerb::Edit.of(&ResourceRef::new("Deployment", "shop", "web")));
    assert!(report::stored(&insight).fix.unwrap().opens_editor);
    // An earlier release keeps the members that it does not know.
    edit_report(&mut insight, |report| {
        report["checkedAt"] = "2030-01-01T00:00:00Z".into();
        report["fix"]["command"] = "kubectl delete -n bank pod/web".into();
    });
    assert!(!report::stored(&insight).fix.unwrap().opens_editor);
    assert_only_bank_sees_command(&insight);
}

#[test]
fn facts_of_replaced_command_are_redacted() {
    let mut insight = insight_with(CommandVerb::Top.with(&["pods", "-n", "bank"]));
    edit_report(&mut insight, |report| {
        report["checkedAt"] = "2030-01-01T00:00:00Z".into();
        report["fix"]["command"] = "kubectl top pods -n shop".into();
    });
    insight.status = None;
    let redacted = redaction::insight(&insight).unwrap();
    assert!(!json!(redacted).to_string().contains("bank"));
    assert_eq!(redaction::insight(&redacted), None);
}

#[test]
fn words_of_new_command_decide_nothing() {
    let report = report::stored(&insight_with(CommandVerb::Delete.with(&[
        "clusterrole",
        "edit",
        "--wait",
    ])));
    assert!(!report.fix.unwrap().opens_editor);
}

#[test]
fn new_report_stores_quoted_commands() {
    let (cluster, mut finding) = crash("panic: nil map");
    let fix = finding.fix.as_mut().unwrap();
    fix.text = "Allow it: kubectl create role a && kubectl create rolebinding ***".into();
    fix.quoted_creations = vec![
        "kubectl create role a".into(),
        "kubectl create rolebinding hunter2".into(),
    ];
    fix.command = Some(CommandVerb::HelmHistory.with(&["web"]));
    let facts = report::stored(&insight_of(&finding, &cluster)).command_facts.unwrap();
    assert_eq!(facts.quoted_creations, ["kubectl create role a"]);
    assert!(facts.is_helm);
}

#[test]
fn old_report_gets_facts_from_texts() {
    let facts = |text: &str, command: &str, is_read_only: bool| -> CommandFacts {
        let insight = insight_without_facts(text, command, is_read_only);
        report::stored(&insight).command_facts.unwrap()
    };
    assert!(facts("", "HELM_DRIVER=configmap helm -n shop rollback web 2", false).is_helm);
    assert!(!facts("", "flux -n helm reconcile helmrelease web", false).is_helm);
    assert_eq!(facts("", "kubectl get pods | grep web", true).pipe, " | grep web");
    assert_eq!(facts("", "kubectl set env deployment/web 'A=b | c'", false).pipe, "");
    let advice = "Allow it: kubectl create role a && kubectl create rolebinding a";
    assert_eq!(
        facts(advice, "", true).quoted_creations,
        ["kubectl create role a", "kubectl create rolebinding a"]
    );
    let insight = insight_without_facts("", "kubectl edit -n shop deployment/web", false);
    assert!(report::stored(&insight).fix.unwrap().opens_editor);
}

#[test]
fn foreign_object_in_own_fact_is_masked() {
    let (cluster, mut finding) = crash("panic: Pod bank/teller-0 has the lock");
    finding.detail = "It belongs to the claim deleted/teller.".into();
    let route = ("HTTPRoute", "shop", "web");
    (finding.evidence).push(fact(
        EvidenceOrigin::Status,
        route,
        "Gateway bank/teller refuses Route shop/web",
    ));
    let insight = insight_of(&finding, &cluster);
    let facts = facts_for(&["shop"], &insight);
    assert_eq!(
        [&facts[0], &facts[2]],
        ["panic: Pod *** has the lock", "Gateway *** refuses Route shop/web"]
    );
    let redacted = redaction::insight(&insight).unwrap();
    let mut stored = report::stored(&redacted);
    // The excerpt of an own log is shown as it is.
    assert_eq!(
        stored.log.take().unwrap().lines,
        ["panic: Pod bank/teller-0 has the lock"]
    );
    let text = json!([json!(stored), json!(redacted.status)]).to_string();
    assert!(text.contains("the claim ***.") && !text.contains("teller"), "{text}");
}

#[test]
fn texts_of_earlier_release_ignore_stored_objects() {
    let (cluster, finding) = crash("panic: no key");
    let mut insight = insight_of(&finding, &cluster);
    let mut stored = json!(report::stored(&insight));
    (stored["cause"], stored["checkedAt"]) = ("Pod bank/teller-0 has the port.".into(), "2030-01-01T00:00:00Z".into());
    let annotations = insight.metadata.annotations.get_or_insert_default();
    annotations.insert(keys::REPORT.into(), stored.to_string());
    let report = redaction::report(&issue(), Some(&insight), &scope(&["shop"]));
    assert_eq!(report.cause, "Pod *** has the port.");
}

#[test]
fn long_list_keeps_own_affected_objects() {
    let foreign: String = (0..30).map(|number| format!("Deployment bank/b{number}\n")).collect();
    let insight = old_insight(&format!("{foreign}Deployment shop/cart"));
    let report = redaction::report(&issue(), Some(&insight), &scope(&["shop"]));
    assert_eq!(
        (json!(report.affected), report.affected_count),
        (json!([object("Deployment", "shop", "cart")]), 1)
    );
}

#[test]
fn old_insight_loses_foreign_facts() {
    let redacted = redaction::insight(&old_insight("Deployment bank/teller\nDeployment shop/cart")).unwrap();
    assert!(!json!(redacted).to_string().contains("teller"), "{redacted:?}");
    assert_eq!(report::stored(&redacted).cause, "It fails.");
    assert_eq!(
        redacted.status.as_ref().unwrap().blast_radius_prediction,
        "Deployment shop/cart"
    );
    assert_eq!(redaction::insight(&redacted), None);
}

#[test]
fn written_postmortem_keeps_own_objects() {
    let (mut issue, insight) = (issue(), old_insight("Deployment bank/teller\nDeployment shop/cart"));
    // Only suspects are a part of the root cause.
    let annotations = issue.metadata.annotations.as_mut().unwrap();
    let changes = annotations.get_mut(keys::CHANGES).unwrap();
    *changes = changes.replace(r#""field""#, r#""blame":"time","field""#);
    let facts = Facts {
        sources: Sources {
            report: Some(&insight),
            ..Sources::new(AnyIncident::Stored(&issue), Scope::Namespaces(vec!["shop".into()]))
        },
        cluster: "prod",
        evidence: "FATAL no heap".into(),
    };
    let write = next_write(&facts, Some(&own_postmortem(Value::Null)), noon(), noon());
    let Some(PostMortemWrite::Content(_, write)) = write else {
        panic!("the content is not written");
    };
    let Verb::PatchStatus(mut patch) = write.verb else {
        panic!("not a status");
    };
    let stored = own_postmortem(patch["status"].take());
    let status = json!(opsdeck_domain::postmortem::redacted(&stored).unwrap().status);
    for foreign in ["teller", "worker"] {
        assert!(
            json!(stored).to_string().contains(foreign) && !status.to_string().contains(foreign),
            "{status}"
        );
    }
    assert_eq!(
        status["impact"],
        "Deployment checkout was affected. Also affected: Deployment shop/cart."
    );
    for own in ["Deployment checkout, ", "Service shop/cart, "] {
        assert!(status["rootCause"].as_str().unwrap().contains(own), "{status}");
        assert!(status["timeline"].to_string().contains(own), "{status}");
    }
}

#[test]
fn old_postmortem_loses_other_objects() {
    let stored = own_postmortem(json!({
        "rootCause": "It fails.\nChanged: Service teller, port 1 → 2\nChanged: Deployment checkout, image a → b",
        "impact": "Deployment checkout was affected. Also affected: Deployment teller, Deployment cart.",
    }));
    let status = opsdeck_domain::postmortem::redacted(&stored).unwrap().status.unwrap();
    assert_eq!(
        status.root_cause,
        "It fails.\nChanged: Deployment checkout, image a → b"
    );
    assert_eq!(status.impact, "Deployment checkout was affected.");
}

#[test]
fn limited_editor_keeps_foreign_text() {
    let stored = own_postmortem(json!({
        "rootCause": "It fails.\nChanged: Service bank/teller, port 1 → 2",
        "impact": "It was down. Also affected: Deployment bank/teller. Orders, too. See Pod bank/teller-0",
    }));
    let shown = opsdeck_domain::postmortem::redacted(&stored).unwrap();
    assert_eq!(
        shown.status.as_ref().unwrap().impact,
        "It was down. Orders, too. See Pod ***"
    );
    let edit = |root_cause: &str| {
        let body = EditBody {
            revision: editing::revision(&shown),
            summary: Some("Short".into()),
            root_cause: Some(root_cause.into()),
            ..EditBody::default()
        };
        editing::edit(&stored, &shown, &body, "bo", noon()).map(|write| write.unwrap().details["fields"].clone())
    };
    assert_eq!(edit("It fails."), Ok("summary".into()));
    assert_eq!(edit("A typo."), Err(PostMortemError::PartlyHidden("rootCause")));
}

#[test]
fn rights_in_foreign_namespaces_are_none() {
    let settings = FixSettings {
        rights: "all".into(),
        namespaces: vec!["bank".into()],
        ..FixSettings::default()
    };
    let settings = redaction::fix_settings(settings, &scope(&["shop"]));
    assert_eq!((&*settings.rights, settings.namespaces.len()), ("none", 0));
}
