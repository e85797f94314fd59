//! Questions and answers, through stand-ins for an OpenAI-compatible endpoint and a ChatCLI server.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod actions;
mod answer;
mod endpoint;
mod finding;
mod instance;
mod question;
mod replies;
mod step;
mod vendors;

use opsdeck_api::{
    ResourceRef,
    diagnosis::{IncidentChange, IncidentDiagnosis, IncidentPod},
    explanation::ModelAnswer,
    stored_log::IncidentLog,
};
use opsdeck_model::{DEFAULT_ANSWER_TOKENS, Endpoint, Facts, Key, Model, Reply};
use opsdeck_outgoing::Client;
use opsdeck_testkit::model::{KEY, Mode, ModelStandIn, NAME};
use serde_json::Value;

const IMAGE_FIELD: &str = "spec.template.spec.containers[app].image";

struct Setup {
    server: ModelStandIn,
    model: Model,
}

impl Setup {
    fn start() -> Self {
        let server = ModelStandIn::start();
        let model = model(endpoint(&server));
        Self { server, model }
    }

    async fn ask(&self, mode: Mode, facts: &Facts) -> Reply {
        self.server.set_mode(mode);
        self.model.ask(&self.model.question(facts)).await
    }

    async fn answer(&self, content: impl ToString) -> ModelAnswer {
        let reply = self.ask(Mode::Answer(content.to_string()), &facts(&[])).await;
        reply.answer.unwrap()
    }

    async fn respond(&self, status: u16, body: &Value) -> Reply {
        self.ask(Mode::Status(status, body.to_string()), &facts(&[])).await
    }
}

fn endpoint(server: &ModelStandIn) -> Endpoint {
    Endpoint {
        url: server.url().parse().unwrap(),
        model: NAME.into(),
        key: Some(Key::Value(KEY.into())),
        answer_tokens: DEFAULT_ANSWER_TOKENS,
    }
}

fn model(endpoint: Endpoint) -> Model {
    Model::endpoint(endpoint, Client::new(Vec::new(), |_| Ok(None)).unwrap())
}

fn resource(kind: &str, namespace: &str, name: &str) -> ResourceRef {
    ResourceRef {
        kind: kind.into(),
        namespace: namespace.into(),
        name: name.into(),
    }
}

fn change(resource: ResourceRef, field: &str, from: &str, to: &str) -> IncidentChange {
    IncidentChange {
        summary: "".into(),
        resource,
        field: field.into(),
        from: Some(from.into()),
        to: Some(to.into()),
        time: None,
        manager: None,
        reason: None,
        blame: None,
        protects: false,
    }
}

/// Returns a Deployment that crashes after a change of its image and its autoscaler.
fn facts(log: &[&str]) -> Facts {
    let deployment = resource("Deployment", "shop", "checkout");
    let autoscaler = resource("HorizontalPodAutoscaler", "shop", "checkout");
    let diagnosis = IncidentDiagnosis {
        cause: "Container app exits with code 1.".into(),
        changes: vec![
            change(deployment.clone(), IMAGE_FIELD, "shop:1", "shop:2"),
            change(autoscaler, "spec.maxReplicas", "9", "2"),
        ],
        pods: vec![IncidentPod {
            namespace: "shop".into(),
            name: "checkout-1".into(),
            ready: false,
            status: "CrashLoopBackOff".into(),
            restarts: 4,
            node: Some("one".into()),
        }],
        log: Some(IncidentLog {
            namespace: "shop".into(),
            pod: "checkout-1".into(),
            container: "app".into(),
            previous: true,
            lines: log.iter().map(ToString::to_string).collect(),
            deciding_line: None,
            total_lines: log.len(),
            ..IncidentLog::default()
        }),
        ..IncidentDiagnosis::default()
    };
    Facts {
        name: "checkout-1a2b".into(),
        resource: deployment,
        title: "checkout: application crashes".into(),
        signal: "crashloop_backoff".into(),
        severity: "high".into(),
        risk_score: 70,
        diagnosis,
        ..Facts::default()
    }
}
