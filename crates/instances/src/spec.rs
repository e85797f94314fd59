//! Reads the nested, optional fields of an Instance with their defaults.

use opsdeck_resources::{
    Instance, SecretKeyRef, Typed as _,
    instance::PluginFiles,
    instance_pipeline::{Mcp, Watcher},
    instance_pod::{Features, Persistence, Security, ServerTls},
};

const DEFAULT_PORT: i32 = 50051;
const DEFAULT_METRICS_PORT: i32 = 9090;

/// Accessors for the parts of the specification. A part that is switched off is None.
pub(crate) trait Spec {
    fn port(&self) -> i32;
    fn metrics_port(&self) -> i32;
    fn tls(&self) -> Option<&ServerTls>;
    fn token(&self) -> Option<&SecretKeyRef>;
    fn security(&self) -> Option<&Security>;
    fn features(&self) -> Option<&Features>;
    fn persistence(&self) -> Option<&Persistence>;
    fn plugins(&self) -> Option<&PluginFiles>;
    fn watcher(&self) -> Option<&Watcher>;
    fn mcp(&self) -> Option<&Mcp>;
    fn tls_secret(&self) -> Option<&str>;
    fn client_ca_secret(&self) -> Option<&str>;
    fn ca_bundle_secret(&self) -> Option<&str>;
    fn api_keys_secret(&self) -> Option<&str>;
    fn has_extra_env(&self, name: &str) -> bool;
    /// Returns the name of an object of the Instance, such as `NAME-sessions`.
    fn name_with(&self, suffix: &str) -> String;
}

impl Spec for Instance {
    fn port(&self) -> i32 {
        let port = self.spec.server.as_ref().map(|server| server.port);
        port.filter(|port| *port > 0).unwrap_or(DEFAULT_PORT)
    }

    fn metrics_port(&self) -> i32 {
        let port = self.spec.server.as_ref().map(|server| server.metrics_port);
        port.filter(|port| *port > 0).unwrap_or(DEFAULT_METRICS_PORT)
    }

    fn tls(&self) -> Option<&ServerTls> {
        self.spec.server.as_ref()?.tls.as_ref().filter(|tls| tls.enabled)
    }

    fn token(&self) -> Option<&SecretKeyRef> {
        self.spec.server.as_ref()?.token.as_ref()
    }

    fn security(&self) -> Option<&Security> {
        self.spec.server.as_ref()?.security.as_deref()
    }

    fn features(&self) -> Option<&Features> {
        self.spec.features.as_deref()
    }

    fn persistence(&self) -> Option<&Persistence> {
        self.spec.persistence.as_ref().filter(|persistence| persistence.enabled)
    }

    fn plugins(&self) -> Option<&PluginFiles> {
        self.spec.plugins.as_ref()
    }

    fn watcher(&self) -> Option<&Watcher> {
        self.spec.watcher.as_deref().filter(|watcher| watcher.enabled)
    }

    fn mcp(&self) -> Option<&Mcp> {
        self.spec.mcp.as_deref().filter(|mcp| mcp.enabled)
    }

    fn tls_secret(&self) -> Option<&str> {
        non_empty(&self.tls()?.secret_name)
    }

    fn client_ca_secret(&self) -> Option<&str> {
        non_empty(&self.tls()?.client_ca_secret_name)
    }

    fn ca_bundle_secret(&self) -> Option<&str> {
        non_empty(&self.features()?.ca_bundle_secret_name)
    }

    fn api_keys_secret(&self) -> Option<&str> {
        non_empty(&self.spec.api_keys.as_ref()?.name)
    }

    fn has_extra_env(&self, name: &str) -> bool {
        self.spec.extra_env.iter().any(|variable| variable.name == name)
    }

    fn name_with(&self, suffix: &str) -> String {
        format!("{}-{suffix}", self.name())
    }
}

pub(crate) fn non_empty(text: &str) -> Option<&str> {
    Some(text).filter(|text| !text.is_empty())
}

/// Returns a copy of a text, or None if it is empty.
pub(crate) fn text(text: &str) -> Option<String> {
    non_empty(text).map(str::to_owned)
}

/// Returns a number as text, or None if it is 0 or less.
pub(crate) fn positive(number: i32) -> Option<String> {
    (number > 0).then(|| number.to_string())
}

/// Returns `true` as text, or None for false.
pub(crate) fn switch(is_on: bool) -> Option<String> {
    is_on.then(|| "true".to_owned())
}

/// Returns None for an empty list or map, which the API server would drop.
pub(crate) fn unless_empty<T: Default + PartialEq>(collection: T) -> Option<T> {
    (collection != T::default()).then_some(collection)
}
