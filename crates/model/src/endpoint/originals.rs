//! Keeps the steps of a model as it has sent them, because vendors want its reasoning and its
//! signatures back unchanged. They cannot be masked, so they are never stored or shown.

use super::api::Api;
use crate::step::{Prompt, Turn};
use opsdeck_api::explanation::SentPart;
use serde_json::{Value, json};
use std::{
    collections::VecDeque,
    sync::{Arc, Mutex},
};

/// The size of a response is limited too.
const MAX_STEPS: usize = 64;

#[derive(Clone, Debug)]
pub(crate) struct Original {
    pub(super) api: Api,
    pub(super) items: Vec<Value>,
    pub(super) call_ids: Vec<Value>,
    pub(crate) tokens: u64,
    /// The first messages of the request. Claude refuses reasoning whose earlier text has changed.
    pub(crate) parts: Vec<SentPart>,
    /// The text of Opsdeck at the end of the request.
    pub(crate) news: String,
}

/// Newest first.
#[derive(Debug, Default)]
pub(crate) struct Originals(Mutex<VecDeque<Entry>>);

/// A step without reasoning has an entry too, which hides the same step of an earlier run.
type Entry = (Value, Option<Arc<Original>>);

impl Original {
    /// Returns whether the step has a thinking block of Claude.
    pub(super) fn has_thinking(&self) -> bool {
        let mut blocks = self.items.iter().filter_map(|it| it["content"].as_array()).flatten();
        blocks.any(|block| block["type"] == "thinking")
    }
}

impl Originals {
    pub(crate) fn add(&self, prompt: &Prompt, turn: &Turn, mut original: Option<Original>) {
        if let Some(original) = &mut original {
            original.parts.clone_from(&prompt.question.parts);
            original.news.clone_from(&prompt.news);
        }
        if let Ok(mut all) = self.0.lock() {
            all.push_front((key(&prompt.subject, prompt.turns.len(), turn), original.map(Arc::new)));
            all.truncate(MAX_STEPS);
        }
    }

    pub(crate) fn get(&self, subject: &Value, index: usize, turn: &Turn) -> Option<Arc<Original>> {
        let (all, key) = (self.0.lock().ok()?, key(subject, index, turn));
        all.iter().find(|(other, _)| *other == key)?.1.clone()
    }
}

fn key(subject: &Value, index: usize, turn: &Turn) -> Value {
    json!([subject, index, turn.said, turn.call])
}
