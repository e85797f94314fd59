//! The termination messages of containers, masked.

use std::{cell::RefCell, collections::BTreeMap, sync::Arc};

use opsdeck_masking::{Credentials, Unmasked, without_first_word};

use super::Index;
use crate::facts::{metadata::namespace, pod::ContainerView};

/// The kubelet keeps so many bytes from the end of a log, and from the end of the message's file.
/// See `pkg/kubelet/container/runtime.go` of Kubernetes.
const CUT_LENGTHS: [usize; 2] = [2048, 4096];

pub(super) type CredentialsByNamespace = RefCell<BTreeMap<String, Arc<Credentials>>>;

impl Index<'_> {
    pub(crate) fn termination_message(&self, container: &ContainerView<'_>) -> Vec<String> {
        let Some(mut message) = container.terminated().and_then(|ended| ended.message.as_deref()) else {
            return Vec::new();
        };
        if CUT_LENGTHS.contains(&message.len()) {
            message = without_first_word(message);
        }
        let mut sets = self.credentials.borrow_mut();
        let set = sets.entry(namespace(&container.pod.metadata).to_owned());
        let credentials = set.or_insert_with_key(|namespace| self.cluster.credentials(namespace));
        let lines = Unmasked::from(message).mask(credentials);
        lines.into_iter().map(|(_, line)| line).collect()
    }
}
