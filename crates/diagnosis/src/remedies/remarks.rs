//! Collects what was written or done with the change that a fix undoes, or since.
//!
//! Remarks are found by structure and time. Their meaning is left to the person who approves.

mod deploy;
mod events;
mod logs;
pub(super) mod notes;
mod routine;
mod work;

use std::{cmp::Reverse, collections::BTreeSet, sync::Arc};

use jiff::Timestamp;
use opsdeck_api::remark::RemarkKind;
use opsdeck_masking::Credentials;
use serde_json::json;

use self::routine::Routine;
use super::surroundings::{Intervention, Surroundings};
use crate::{
    facts::{Cluster, Index},
    graph::named_hosts,
    logs::{messages::Messages, prohibitions::forbidden_by},
    model::{Change, remark::Remark},
};

const MAX_QUOTE_BYTES: usize = 600;
/// Bounds the work for a namespace in which a tool writes texts all the time.
const MAX_REMARKS: usize = 100;

/// The facts about the problem that a fix should end.
pub(crate) struct Occasion<'a> {
    pub start: Timestamp,
    pub suspects: Vec<&'a Change>,
    /// The lines and events that the incident shows. They can be masked.
    pub errors: Vec<&'a str>,
}

/// Returns the remarks by their kind, and then the newest first. Other namespaces and routine come
/// last.
pub(crate) fn find(cluster: &Cluster, fix: &Intervention, occasion: &Occasion<'_>, now: Timestamp) -> Vec<Remark> {
    // Many fixes can wait at once, and an index of a large cluster is slow.
    let namespaces = fix.objects.iter().map(|it| it.namespace.as_str()).collect();
    let mut part = cluster.objects_in(&namespaces);
    // Only the ConfigMaps of failing workloads are read, so the calls of a changed caller that logs
    // no error are known from the journal alone.
    for change in &cluster.observed_changes {
        let object = &change.resource;
        if object.kind == "ConfigMap" && namespaces.contains(object.namespace.as_str()) {
            let hosts = named_hosts(change.texts()[1].unwrap_or_default());
            part.config_hosts.entry(object.clone()).or_default().extend(hosts);
        }
    }
    let index = Index::new(&part, now);
    let around = Surroundings::new(cluster, &index, fix, &occasion.suspects, occasion.start);
    let routine = Routine::new(&around);
    let mut remarks = [
        notes::remarks(&around, &routine),
        deploy::remark(&around).into_iter().collect(),
        events::remarks(&around, &routine, &occasion.errors),
        work::jobs(&around, &routine),
        work::init_containers(&around, &routine),
        logs::remarks(&around, &occasion.errors),
    ]
    .concat();
    for remark in &mut remarks {
        remark.is_routine &= forbidden_by(&remark.quote).is_empty() && !Messages::Migrations.matches(&remark.quote);
    }
    // One Event can be about several pods, and is routine if it is for any of them.
    remarks.sort_by_key(|it| (it.kind == RemarkKind::Event) != it.is_routine);
    let mut ids = BTreeSet::new();
    remarks.retain(|it| ids.insert(it.id.clone()));
    let is_foreign = |namespace: &str| !namespace.is_empty() && fix.objects.iter().all(|it| it.namespace != namespace);
    remarks.sort_by_key(|it| {
        (
            it.is_routine,
            is_foreign(&it.object.namespace),
            it.kind,
            !around.related.contains(&it.object),
            Reverse(it.time),
        )
    });
    remarks.truncate(MAX_REMARKS);
    for remark in &mut remarks {
        remark.quote = around.quote(&remark.object.namespace, &remark.quote);
    }
    remarks
}

impl Surroundings<'_, '_> {
    /// Masks a text of a namespace, and only then puts it on one short line.
    pub(super) fn quote(&self, namespace: &str, text: &str) -> String {
        let masked = self.credentials_in(namespace).mask(text);
        let words = masked.split(|c: char| c.is_whitespace() || c.is_control());
        let mut line = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
        if line.len() > MAX_QUOTE_BYTES {
            line.truncate(line.floor_char_boundary(MAX_QUOTE_BYTES));
            line.push('…');
        }
        line
    }

    fn credentials_in(&self, namespace: &str) -> Arc<Credentials> {
        if let Some(known) = self.credentials.borrow().get(namespace) {
            return known.clone();
        }
        // A note on a rotation can name the old password, which no object has any more.
        let replaced = self.undone.iter().filter_map(|change| {
            let key = change.field.key_after("env").or(change.field.key_after("data"))?;
            Some(json!({"kind": "ConfigMap", "data": {key: change.texts()[0]?}}))
        });
        let replaced: Vec<_> = replaced.collect();
        let mut credentials = self.cluster.credentials(namespace).and(&Credentials::of(&replaced));
        // A Job of another namespace can log the password of the shared database.
        for object in self.fix.objects.iter().filter(|it| it.namespace != namespace) {
            credentials = credentials.and(&self.cluster.credentials(&object.namespace));
        }
        self.credentials
            .borrow_mut()
            .insert(namespace.into(), credentials.clone());
        credentials
    }
}
