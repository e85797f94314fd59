//! Keeps the table of the [shares](opsdeck_domain::shares) in step with their incidents.

use super::{Context, Indexed as _, RowKey, Tables, project::Visible as _, table::ObjectId, writer::Edit};
use jiff::Timestamp;
use opsdeck_domain::{
    incidents::evidence::report,
    shares::{self, AnyIncident, TeamShare},
};
use opsdeck_resources::{AIInsight, Issue, Kind, Typed as _};
use std::{collections::BTreeSet, sync::Arc};

/// Adds the changes of shares that follow from an edit. `before` are the tables without the edit.
pub(super) fn update(tables: &mut Tables, before: &Tables, edit: &mut Edit, now: Timestamp) {
    let changed = edit.upserted.iter().chain(&edit.deleted);
    let roots: BTreeSet<_> = changed.filter_map(|(kind, id)| root_of(*kind, id)).collect();
    let mut news = Vec::new();
    for (namespace, name) in roots {
        let [earlier, present] =
            [before, &*tables].map(|tables| Some(Issue::table(tables).get(&namespace, &name)?.object.clone()));
        let derived = present.as_ref().map(|root| derive(tables, root)).unwrap_or_default();
        if let Some(earlier) = earlier {
            remove_others(tables, &shares::name(&earlier), &derived, edit);
        }
        if !derived.is_empty()
            && let Some(root) = present
        {
            let readers = root.visibility(&Context::new(tables, now));
            (tables.share_roots).insert(shares::name(&root), ((namespace, name), readers));
        }
        // An unchanged share must cause no event, because that would tell of other namespaces.
        news.extend(derived.into_iter().filter(|(key, share)| {
            let known = tables.all_shares().get(&key.namespace, &key.name);
            known.is_none_or(|row| *row.object != *share)
        }));
    }
    if !news.is_empty() {
        edit.upserted
            .extend(news.iter().map(|(key, _)| (Kind::Issue, key.id())));
        tables.shares.get_mut().replace(news);
    }
}

/// Returns the incident that an Issue or an AIInsight belongs to.
fn root_of(kind: Kind, (namespace, name): &ObjectId) -> Option<ObjectId> {
    let name = match kind {
        Kind::Issue => name,
        Kind::AIInsight => name.strip_suffix(report::INSIGHT_SUFFIX)?,
        _ => return None,
    };
    Some((namespace.clone(), Arc::from(name)))
}

fn derive(tables: &Tables, root: &Arc<Issue>) -> Vec<(RowKey, TeamShare)> {
    let insight = AIInsight::table(tables).get(root.namespace(), &report::insight_name(root));
    let with_key = |share: TeamShare| {
        let incident = AnyIncident::Share(&share);
        (
            RowKey::new(incident.namespace(), incident.name(), incident.created(), 0),
            share,
        )
    };
    let all = shares::of(root, insight.map(|row| &row.object), tables.own_namespace());
    all.into_iter().map(with_key).collect()
}

/// Removes the shares with a name, apart from those that are derived again.
fn remove_others(tables: &mut Tables, name: &str, kept: &[(RowKey, TeamShare)], edit: &mut Edit) {
    if tables.share_roots.remove(name).is_none() {
        return;
    }
    let mut others: BTreeSet<_> = tables.all_shares().named(name).map(|row| row.key().id()).collect();
    for (key, _) in kept {
        others.remove(&key.id());
    }
    for id in others {
        tables.shares.get_mut().remove(&id.0, &id.1);
        edit.deleted.insert((Kind::Issue, id));
    }
}
