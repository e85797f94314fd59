//! A ChatCLI server as the model.

use crate::facts;
use opsdeck_api::fix::{Fix, FixState};
use opsdeck_chatcli::{Bearer, Target};
use opsdeck_chatcli_stand_in::{Config, StandIn, Tls};
use opsdeck_model::Model;
use opsdeck_testkit::authority::Authority;
use serde_json::json;
use std::future::ready;

const HOST: &str = "aiops.ops.svc.cluster.local";

#[tokio::test]
async fn instance_gets_parts_and_is_checked() {
    let authority = Authority::new("ca");
    let issued = authority.issue(&[HOST]);
    let config = Config {
        tls: Some(Tls {
            certificate: issued.certificate,
            key: issued.key,
            client_ca: None,
            only_tls12: false,
        }),
        token: Some("token-of-the-test".into()),
        analysis: json!({
            "analysis": "Wrong mode, see https://a.example.",
            "suggested_actions": [{"action": "RestartDeployment"}, {"action": "DrainNode", "params": {"node": "one"}}],
            "usage": {"prompt": 900, "completion": 5},
        }),
        ..Config::default()
    };
    let server = StandIn::start(config).await.unwrap();
    let target = Target {
        address: server.address().to_string(),
        server_name: HOST.into(),
        ca: Some(authority.pem().into()),
        bearer: Some(Bearer::Token("token-of-the-test".into())),
        identity: None,
    };
    let model = Model::instance("ops/aiops", move || ready(Ok(target.clone())));
    let mut facts = facts(&["panic"]);
    facts.fixes.push(Fix {
        state: FixState::Failed,
        ..Fix::default()
    });
    let question = model.question(&facts);
    let reply = model.ask(&question).await;

    let (answer, usage) = (reply.answer.unwrap(), reply.usage.unwrap());
    assert_eq!(answer.analysis, "Wrong mode, see [link removed].");
    assert_eq!((answer.actions.len(), answer.refused_actions.len()), (1, 1));
    assert_eq!((usage.input_tokens, usage.output_tokens), (900, 5));
    let request = server.analysis_requests().remove(0);
    let received = [
        request.issue_name,
        request.namespace,
        request.resource_kind,
        request.resource_name,
        request.signal_type,
        request.severity,
        request.description,
        request.kubernetes_context,
        request.previous_failure_context,
    ];
    let sent: Vec<_> = question.parts.into_iter().map(|part| part.text).collect();
    assert_eq!(sent, received);
}

#[tokio::test]
async fn missing_instance_costs_nothing() {
    let model = Model::instance("ops/aiops", || ready(Err("It does not exist.".into())));
    let reply = model.ask(&model.question(&facts(&[]))).await;
    let message = reply.answer.unwrap_err().to_string();
    assert_eq!(message, "the Instance did not answer: It does not exist.");
    assert_eq!(reply.usage, None);
}
