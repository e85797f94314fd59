//! The text that a model sends as its answer.

use crate::Target;
use opsdeck_api::{
    Phrase, ResourceRef,
    diagnosis::{IncidentChange, IncidentDiagnosis},
};
use opsdeck_model::{DEFAULT_ANSWER_TOKENS, Facts, Question};
use opsdeck_remediation::actions;
use opsdeck_resources::Action;
use serde_json::json;
use std::sync::LazyLock;

pub const TARGET: Target = Target {
    name: "answers",
    check,
    seeds,
};

const FIELD: &str = "spec.template.spec.containers[app].image";
const EARLIER_VALUE: &str = "web:1";
const LINK: &str = "https://outside.example";

static QUESTION: LazyLock<Question> = LazyLock::new(|| {
    let resource = ResourceRef::new("Deployment", "shop", "web");
    let change = IncidentChange {
        summary: "".into(),
        resource: resource.clone(),
        field: FIELD.into(),
        from: Some(EARLIER_VALUE.into()),
        to: Some("web:2".into()),
        time: None,
        manager: None,
        reason: None,
        blame: None,
        protects: false,
    };
    let facts = Facts {
        resource,
        diagnosis: IncidentDiagnosis {
            changes: vec![change],
            ..IncidentDiagnosis::default()
        },
        ..Facts::default()
    };
    Question::for_chat(&facts, DEFAULT_ANSWER_TOKENS)
});

fn check(bytes: &[u8]) {
    let Ok(answer) = QUESTION.read_answer(&String::from_utf8_lossy(bytes), false) else {
        return;
    };
    assert!(answer.actions.len() <= 3 && answer.recommendations.len() <= 5 && answer.refused_actions.len() <= 9);
    let reasons = answer.actions.iter().map(|action| action.description.as_str());
    let refusals = answer.refused_actions.iter().map(Phrase::as_str);
    let sentences = answer.recommendations.iter().map(String::as_str).chain(refusals);
    for text in sentences.chain(reasons).chain([answer.analysis.as_str()]) {
        assert!(text.len() <= 3010);
        assert!(!text.contains(|c: char| c.is_control() && c != '\n'));
        assert!(!text.contains(LINK), "{text}");
    }
    for suggested in answer.actions {
        if suggested.action == "RevertField" {
            assert_eq!(json!(suggested.params), json!({"field": FIELD, "value": EARLIER_VALUE}));
        }
        let action = Action {
            action: suggested.action.as_str().into(),
            params: suggested.params,
        };
        actions::validate(&action).unwrap();
    }
}

fn seeds() -> Vec<Vec<u8>> {
    let answer = json!({
        "analysis": format!("The image is wrong, see {LINK}/a and http://db:5432. token=abc \u{1b}[1m"),
        "recommendations": ["Roll back."],
        "suggestedActions": [
            {"action": "RevertField", "params": {"field": FIELD, "value": EARLIER_VALUE}, "reason": "It worked."},
            {"type": "ScaleDeployment", "parameters": {"replicas": 3, "namespace": "shop"}},
            {"action": "AdjustResources", "memory_limit": "1Gi", "container": "app"},
            {"action": "ExecDiagnostic", "params": {"command": "df -h"}},
            "RestartDeployment",
        ],
    });
    crate::seeds([
        answer.to_string(),
        format!("<think>{{ maybe }}</think>\n```json\n{answer:#}\n```"),
        "{\"analysis\": \"Two\nlines, cut at \\u00".into(),
        format!("Prose with a [link]({LINK})."),
    ])
}
