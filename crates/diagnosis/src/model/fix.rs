//! The advice on a problem, with its command.

use std::collections::BTreeMap;

use opsdeck_api::Phrase;
use serde::{Serialize, Serializer, ser::SerializeStruct};

use super::{
    command::{Command, Verb},
    remedy::Remedy,
    resource::ResourceRef,
};

/// A suggestion to solve the problem.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Fix {
    pub text: Phrase,
    pub command: Option<Command>,
    /// The `kubectl create` commands that the text quotes. They need the context, too.
    pub quoted_creations: Vec<String>,
    /// The action type of a RemediationPlan for the first remedy, with its parameters. Only for
    /// readers: proposals come from [`crate::Finding::remedies`].
    pub action: Option<String>,
    pub params: BTreeMap<String, String>,
    /// The changes that the rule suggests, best first. Empty in a finding, which has its own list.
    pub(crate) remedies: Vec<Remedy>,
    /// True if the fault is in stored state, which an earlier pod template would also find.
    pub(crate) rules_out_rollback: bool,
}

impl Serialize for Fix {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut fix = serializer.serialize_struct("Fix", 5)?;
        fix.serialize_field("text", &self.text)?;
        fix.serialize_field("command", &self.command)?;
        fix.serialize_field("readOnly", &self.is_read_only())?;
        fix.serialize_field("action", &self.action)?;
        fix.serialize_field("params", &self.params)?;
        fix.end()
    }
}

impl Fix {
    pub(crate) fn new(text: impl Into<Phrase>) -> Self {
        Self {
            text: text.into(),
            ..Self::default()
        }
    }

    /// Returns whether the fix has a command that only shows something.
    pub fn is_read_only(&self) -> bool {
        self.command.as_ref().is_some_and(Command::is_read_only)
    }

    pub(crate) fn command(mut self, command: Command) -> Self {
        self.command = Some(command);
        self
    }

    /// Sets a `kubectl get`. The namespace can be empty.
    pub(crate) fn list(self, namespace: &str, arguments: &[&str]) -> Self {
        self.command(Verb::Get.within(namespace, arguments))
    }

    pub(crate) fn edit(self, object: &ResourceRef) -> Self {
        self.command(Verb::Edit.of(object))
    }

    pub(crate) fn describe(self, object: &ResourceRef) -> Self {
        self.command(Verb::Describe.of(object))
    }

    /// Adds alternatives that the text describes. The first one that can work gives the command.
    pub(crate) fn remedies(mut self, remedies: impl IntoIterator<Item = Remedy>) -> Self {
        self.remedies.extend(remedies);
        self
    }

    /// Returns the advice as an alternative to another one, or an empty text without advice.
    pub(crate) fn as_alternative(&self) -> Phrase {
        if self.text.is_empty() {
            return Phrase::default();
        }
        opsdeck_api::phrase!("Otherwise: {}", self.text)
    }

    pub(crate) fn without_rollback(mut self) -> Self {
        self.rules_out_rollback = true;
        self
    }
}
