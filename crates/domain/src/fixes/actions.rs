//! The table of actions as the API and the editors show it.

use opsdeck_api::{
    Phrase,
    fix::{ActionInfo, ActionParam},
};
use opsdeck_remediation::actions::{self, ActionSpec, Param};
use std::sync::LazyLock;

pub static ACTIONS: LazyLock<Vec<ActionInfo>> = LazyLock::new(|| actions::all().iter().map(info).collect());

fn info(spec: &ActionSpec) -> ActionInfo {
    ActionInfo {
        kind: spec.action.to_string(),
        title: spec.title.into(),
        kinds: texts(spec.kinds),
        params: spec.params.iter().map(param).collect(),
        other_params: spec.other_params.map(String::from),
        risk: spec.risk.name().into(),
        rights: spec.rights.name().into(),
        refusal: spec.refusal.map(Phrase::from),
    }
}

fn param(param: &Param) -> ActionParam {
    ActionParam {
        name: param.name.into(),
        label: param.label.into(),
        required: param.is_required,
        example: param.example.into(),
        choices: texts(param.choices),
    }
}

fn texts(words: &[&str]) -> Vec<String> {
    words.iter().copied().map(String::from).collect()
}
