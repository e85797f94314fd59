//! The patterns of the folder `message-patterns`, for messages of Kubernetes, container runtimes,
//! storage drivers, operators and people. A rule selects the file for the kind that it reads.

use std::sync::LazyLock;

use serde::de::DeserializeOwned;

use super::{matcher::Matcher, pattern::Pattern, pattern_file};
use crate::model::Cause;

macro_rules! files {
    ($($kind:ident: $name:literal,)*) => {
        /// A kind of message. The first entry of its file that matches wins.
        #[derive(Clone, Copy, Debug)]
        pub(crate) enum Messages { $($kind,)* }

        /// In the order of the variants. A file is parsed on its first use.
        static FILES: [(&str, LazyLock<Matcher>); [$($name),*].len()] = [$((
            $name,
            LazyLock::new(|| read($name, include_str!(concat!("../../message-patterns/", $name, ".yaml")))),
        ),)*];
    };
}

files! {
    AddressShortage: "address-shortage",
    Admission: "admission",
    ArgoApplications: "argo-applications",
    Certificates: "certificates",
    ContainerStarts: "container-starts",
    ControllerConnections: "controller-connections",
    ExternalSecrets: "external-secrets",
    Flux: "flux",
    Gateways: "gateways",
    ImagePulls: "image-pulls",
    Issuers: "issuers",
    LoadBalancers: "load-balancers",
    Migrations: "migrations",
    Mounts: "mounts",
    NamedVolumes: "named-volumes",
    NetworkPlugins: "network-plugins",
    NodeAutoscalers: "node-autoscalers",
    Prohibitions: "prohibitions",
    Provisioning: "provisioning",
    Scheduler: "scheduler",
    UnsavedData: "unsaved-data",
    Webhooks: "webhooks",
}

fn read(name: &str, yaml: &str) -> Matcher {
    let entries = pattern_file::read(yaml, |_| Ok(())).unwrap_or_else(|error| panic!("{name}.yaml: {error}"));
    let patterns = entries.into_iter().map(|entry| entry.pattern).collect();
    Matcher::new(patterns, None).expect("the phrases are few and short")
}

impl Messages {
    fn matcher(self) -> &'static Matcher {
        &FILES[self as usize].1
    }

    fn find(self, message: &str) -> Option<&'static Pattern> {
        self.matcher().find(message, &[]).first().copied()
    }

    pub(crate) fn matches(self, message: &str) -> bool {
        self.find(message).is_some()
    }

    pub(crate) fn cause(self, message: &str) -> Option<Cause> {
        self.find(message)?.cause
    }

    pub(crate) fn advice(self, message: &str) -> Option<&'static str> {
        Some(&self.find(message)?.advice)
    }

    /// Returns the cause, the reason and the advice.
    pub(crate) fn explain(self, message: &str) -> Option<(Cause, &'static str, &'static str)> {
        let pattern = self.find(message)?;
        Some((pattern.cause?, &pattern.reason, &pattern.advice))
    }

    /// Returns the variants of all entries that match, the deciding one first.
    pub(crate) fn classes<T: DeserializeOwned>(self, message: &str) -> Vec<T> {
        let matching = self.matcher().find(message, &[]).into_iter();
        matching.filter_map(|it| T::deserialize(&it.class).ok()).collect()
    }

    /// Returns the variant that the key `class` names.
    pub(crate) fn class<T: DeserializeOwned>(self, message: &str) -> Option<T> {
        let class = |pattern: &Pattern| T::deserialize(&pattern.class).ok();
        let mut patterns = self.matcher().patterns.iter();
        debug_assert!(patterns.all(|it| class(it).is_some()), "{self:?} has an unknown class");
        class(self.find(message)?)
    }
}

pub(crate) fn patterns() -> impl Iterator<Item = &'static Pattern> {
    FILES.iter().flat_map(|(_, matcher)| &matcher.patterns)
}

/// Returns the ids of the entries in a file of `message-patterns` that match, the deciding one
/// first.
pub fn matching_message_ids(file_stem: &str, message: &str) -> Vec<&'static str> {
    let files = FILES.iter().filter(|(name, _)| *name == file_stem);
    let matching = files.flat_map(|(_, matcher)| matcher.find(message, &[]));
    matching.map(|pattern| pattern.id.as_str()).collect()
}
