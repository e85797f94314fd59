//! The commands that fixes suggest.

use std::fmt;

use serde::{Serialize, Serializer};

use super::resource::ResourceRef;

/// The program of a command and its subcommand.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verb {
    Get,
    Describe,
    Logs,
    Top,
    CanI,
    Edit,
    Set(&'static str),
    Patch,
    Scale,
    Undo,
    Restart,
    /// Has the subcommand for the kind, such as `secret generic`.
    Create(&'static str),
    Expose,
    Delete,
    Label,
    Annotate,
    Taint,
    Cordon,
    Uncordon,
    Drain,
    Exec,
    ArgoUndo,
    FluxReconcile,
    HelmHistory,
    HelmRollback,
    HelmUninstall,
    OpsdeckFix,
}

impl Verb {
    /// Returns the command for one object.
    pub fn of(self, object: &ResourceRef) -> Command {
        Command {
            target: Some(object.clone()),
            ..self.within(&object.namespace, &[])
        }
    }

    /// Returns a command that has neither one object nor a namespace.
    pub fn with(self, arguments: &[&str]) -> Command {
        self.within("", arguments)
    }

    pub(crate) fn within(self, namespace: &str, arguments: &[&str]) -> Command {
        let command = Command {
            verb: self,
            namespace: namespace.into(),
            target: None,
            arguments: Vec::new(),
            variable: None,
        };
        command.with(arguments)
    }

    /// Returns the program, and the one or two parts of its subcommand.
    fn words(self) -> (&'static str, &'static str, Option<&'static str>) {
        match self {
            Self::Get => ("kubectl", "get", None),
            Self::Describe => ("kubectl", "describe", None),
            Self::Logs => ("kubectl", "logs", None),
            Self::Top => ("kubectl", "top", None),
            Self::CanI => ("kubectl", "auth", Some("can-i")),
            Self::Edit => ("kubectl", "edit", None),
            Self::Set(field) => ("kubectl", "set", Some(field)),
            Self::Patch => ("kubectl", "patch", None),
            Self::Scale => ("kubectl", "scale", None),
            Self::Undo => ("kubectl", "rollout", Some("undo")),
            Self::Restart => ("kubectl", "rollout", Some("restart")),
            Self::Create(kind) => ("kubectl", "create", Some(kind)),
            Self::Expose => ("kubectl", "expose", None),
            Self::Delete => ("kubectl", "delete", None),
            Self::Label => ("kubectl", "label", None),
            Self::Annotate => ("kubectl", "annotate", None),
            Self::Taint => ("kubectl", "taint", None),
            Self::Cordon => ("kubectl", "cordon", None),
            Self::Uncordon => ("kubectl", "uncordon", None),
            Self::Drain => ("kubectl", "drain", None),
            Self::Exec => ("kubectl", "exec", None),
            Self::ArgoUndo => ("kubectl", "argo", Some("rollouts undo")),
            Self::FluxReconcile => ("flux", "reconcile", None),
            Self::HelmHistory => ("helm", "history", None),
            Self::HelmRollback => ("helm", "rollback", None),
            Self::HelmUninstall => ("helm", "uninstall", None),
            Self::OpsdeckFix => ("opsdeck", "fix", None),
        }
    }
}

/// A command to copy. It is displayed for a POSIX shell, where each argument stays one word.
#[derive(Clone, Debug, PartialEq)]
pub struct Command {
    pub verb: Verb,
    /// Empty for a cluster-wide command.
    pub namespace: String,
    pub target: Option<ResourceRef>,
    arguments: Vec<String>,
    /// An environment variable with its value.
    pub(crate) variable: Option<&'static str>,
}

impl Command {
    /// Appends arguments.
    pub fn with(mut self, arguments: &[&str]) -> Self {
        self.arguments.extend(arguments.iter().map(|&word| word.into()));
        self
    }

    /// Returns the command that restores a revision of a workload.
    pub fn rollback(workload: &ResourceRef, revision: i64) -> Self {
        Verb::Undo.of(workload).with(&[&format!("--to-revision={revision}")])
    }

    /// Appends the flag that selects a context of the kubeconfig.
    pub fn in_context(self, context: &str) -> Self {
        let flag = if self.is_helm() { "--kube-context" } else { "--context" };
        self.with(&[flag, context])
    }

    pub fn is_helm(&self) -> bool {
        self.verb.words().0 == "helm"
    }

    /// Returns the release of a Helm command.
    pub fn release(&self) -> Option<&str> {
        if !self.is_helm() {
            return None;
        }
        self.arguments.first().map(String::as_str)
    }

    /// Returns whether a person makes the change in an editor.
    pub fn opens_editor(&self) -> bool {
        self.verb == Verb::Edit
    }

    /// Returns the namespace of the command, and those that a rule has passed as arguments.
    pub fn namespaces(&self) -> Vec<String> {
        let flags = self.arguments.windows(2).filter(|pair| pair[0] == "-n");
        let mut namespaces: Vec<_> = flags.map(|pair| pair[1].clone()).collect();
        if !self.namespace.is_empty() {
            namespaces.push(self.namespace.clone());
        }
        namespaces
    }

    /// Returns whether the command only shows something.
    pub fn is_read_only(&self) -> bool {
        use Verb::*;
        matches!(self.verb, Get | Describe | Logs | Top | CanI | HelmHistory)
    }

    /// Returns whether only the JSON of a patch needs quotes. No valid name needs them, so other
    /// commands have forged text, for example from an event.
    pub fn is_plausible(&self) -> bool {
        let is_json = |word: &str| word.starts_with('{') && word.chars().all(|c| matches!(c, ' '..='&' | '('..='~'));
        (self.words().iter()).all(|word| is_plain(word) || (self.verb == Verb::Patch && is_json(word)))
    }

    fn words(&self) -> Vec<String> {
        let (program, verb, subcommand) = self.verb.words();
        let mut verb = vec![verb];
        verb.extend(subcommand.into_iter().flat_map(|words| words.split(' ')));
        let namespace = ["-n", &self.namespace];
        let namespace = if self.namespace.is_empty() { &[][..] } else { &namespace };
        let (start, object) = match (&self.target, self.verb) {
            (None, _) => ([namespace, &verb], None),
            (Some(object), Verb::Create(_)) => ([namespace, &verb], Some(object.name.clone())),
            // Several API groups can have the same kind.
            (Some(ResourceRef { kind, group, name, .. }), _) => {
                let dot = if group.is_empty() { "" } else { "." };
                let object = format!("{}{dot}{group}/{name}", kind.to_lowercase());
                ([verb.as_slice(), namespace], Some(object))
            }
        };
        let start = self.variable.into_iter().chain([program]).chain(start.concat());
        let words = start.map(String::from).chain(object);
        words.chain(self.arguments.iter().cloned()).collect()
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words: Vec<_> = self.words().iter().map(|word| quote(word)).collect();
        f.write_str(&words.join(" "))
    }
}

impl Serialize for Command {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// Quotes a word for a POSIX shell, if it needs quotes.
pub fn quote(word: &str) -> String {
    match is_plain(word) {
        true => word.to_owned(),
        false => format!("'{}'", word.replace('\'', r"'\''")),
    }
}

fn is_plain(word: &str) -> bool {
    !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "-_./=:,".contains(c))
}
