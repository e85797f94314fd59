//! The reasons for Opsdeck's decisions about an incident or a workload.

use crate::Phrase;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub const NO_SETTING: &str = "No setting changes this.";
const MAX_SUBJECTS: usize = 3;

/// A question is left out if it does not arise, or if its answer is not known any more.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Why {
    pub answers: Vec<WhyAnswer>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct WhyAnswer {
    pub question: WhyQuestion,
    /// The first channels, objects or causes that the answer is about.
    pub subjects: Vec<String>,
    /// The number of further subjects.
    pub more_subjects: usize,
    /// The reason. Empty for an ordinary page.
    #[schema(value_type = String)]
    pub text: Phrase,
    /// Names the setting that changes the decision, or says that none does. Empty if `text` names
    /// it, or if there is nothing to change.
    #[schema(value_type = String)]
    pub setting: Phrase,
    /// The time of the message to the first channel.
    #[schema(format = DateTime)]
    pub at: Option<String>,
}

crate::words! {
    #[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize, ToSchema)]
    #[serde(rename_all = "camelCase")]
    pub enum WhyQuestion: label {
        NoIncident = "No incident",
        PartOf = "Part of",
        Paged = "Paged",
        /// Somebody has acknowledged the incident, but that does not stop this alert.
        Ringing = "Still ringing",
        NotPaged = "Not paged",
        /// Opsdeck cannot tell whether somebody was paged.
        Paging = "Paging",
        Joined = "Joined",
        NoFix = "No fix",
    }
}

/// Orders the answers, and merges those that differ only in their subjects.
impl FromIterator<WhyAnswer> for Why {
    fn from_iter<T: IntoIterator<Item = WhyAnswer>>(all: T) -> Self {
        let mut answers: Vec<WhyAnswer> = Vec::new();
        for answer in all {
            let is_same = |other: &&mut WhyAnswer| {
                other.question == answer.question && other.text == answer.text && other.setting == answer.setting
            };
            match answers.iter_mut().find(is_same) {
                Some(same) => same.subjects.extend(answer.subjects),
                None => answers.push(answer),
            }
        }
        for answer in &mut answers {
            answer.subjects.sort();
            answer.subjects.dedup();
            answer.more_subjects = answer.subjects.len().saturating_sub(MAX_SUBJECTS);
            answer.subjects.truncate(MAX_SUBJECTS);
        }
        answers.sort_by_key(|answer| answer.question);
        Self { answers }
    }
}

impl WhyQuestion {
    pub fn answer(self, text: impl Into<Phrase>, setting: &str) -> WhyAnswer {
        WhyAnswer {
            question: self,
            subjects: Vec::new(),
            more_subjects: 0,
            text: text.into(),
            setting: setting.into(),
            at: None,
        }
    }
}

impl WhyAnswer {
    #[must_use]
    pub fn about(mut self, subject: &str) -> Self {
        self.subjects.push(subject.to_owned());
        self
    }

    /// Returns a text such as `a, b, c +2`.
    pub fn subject_list(&self) -> String {
        let names = self.subjects.join(", ");
        match self.more_subjects {
            0 => names,
            more => format!("{names} +{more}"),
        }
    }
}
