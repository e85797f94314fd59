//! Keeps the rows of the [shares](opsdeck_domain::views::shares) in step with their incidents.

use super::{Context, Indexed, Tables, project::Visible as _, table::ObjectId, upsert, writer::Edit};
use jiff::Timestamp;
use opsdeck_api::member::is_share;
use opsdeck_domain::{access::tenancy, incidents::evidence::report, views::shares};
use opsdeck_resources::{AIInsight, Issue, Kind, Object, Typed as _};
use std::{collections::BTreeSet, sync::Arc};

/// Adds the changes of shares that follow from an edit. `before` are the tables without the edit.
pub(super) fn update(tables: &mut Tables, before: &Tables, edit: &mut Edit, now: Timestamp) {
    let changed = edit.upserted.iter().chain(&edit.deleted);
    let roots: BTreeSet<_> = changed.filter_map(|(kind, id)| root_of(*kind, id)).collect();
    for (namespace, name) in roots {
        let [earlier, present] =
            [before, &*tables].map(|it| Some(Issue::table(it).get(&namespace, &name)?.object.clone()));
        let objects = present.as_ref().map(|root| derive(tables, root)).unwrap_or_default();
        let names = earlier.iter().chain(&present).map(|root| shares::name(root));
        for name in names.collect::<BTreeSet<_>>() {
            if tables.share_roots.remove(name.as_str()).is_some() {
                remove_others::<Issue>(tables, &name, &objects, edit);
                remove_others::<AIInsight>(tables, &format!("{name}{}", report::INSIGHT_SUFFIX), &objects, edit);
            }
        }
        if let Some(root) = present.filter(|_| !objects.is_empty()) {
            let readers = root.visibility(&Context::new(tables, now));
            tables
                .share_roots
                .insert(shares::name(&root), ((namespace, name), readers));
            let changed = objects
                .into_iter()
                .filter(|object| !is_stored(tables, object))
                .collect();
            edit.upserted.extend(upsert(tables, changed));
        }
    }
}

/// Returns the incident that an Issue or an AIInsight belongs to.
fn root_of(kind: Kind, (namespace, name): &ObjectId) -> Option<ObjectId> {
    let name = match kind {
        Kind::Issue => name,
        Kind::AIInsight => name.strip_suffix(report::INSIGHT_SUFFIX)?,
        _ => return None,
    };
    (!is_share(name)).then(|| (namespace.clone(), Arc::from(name)))
}

fn derive(tables: &Tables, root: &Issue) -> Vec<Object> {
    let own_namespace = tables.own_namespace();
    let insight = AIInsight::table(tables).get(root.namespace(), &report::insight_name(root));
    let copy = shares::of_displaced(root, insight.map(|row| &*row.object), own_namespace);
    let copies = copy.into_iter().flat_map(|(issue, insight)| {
        let insight = insight.map(|it| Arc::new(it).into_object());
        [Arc::new(issue).into_object()].into_iter().chain(insight)
    });
    let insight =
        insight.filter(|row| report::may_have_members(&row.object) && tenancy::is_believed(root, own_namespace));
    let all = insight.map(|row| shares::of(root, &row.object, own_namespace));
    let pairs = all.into_iter().flatten();
    pairs
        .flat_map(|(issue, insight)| [Arc::new(issue).into_object(), Arc::new(insight).into_object()])
        .chain(copies)
        .collect()
}

fn remove_others<K: Indexed>(tables: &mut Tables, name: &str, kept: &[Object], edit: &mut Edit) {
    let kept: BTreeSet<_> = kept.iter().map(Object::address).collect();
    let others = K::table(tables)
        .named(name)
        .filter(|row| !kept.contains(&row.object.address()));
    for id in others.map(|row| row.key().id()).collect::<Vec<_>>() {
        tables.any_mut(K::KIND).remove(&id);
        edit.deleted.insert((K::KIND, id));
    }
}

/// An unchanged share must cause no event, because that would tell of other namespaces.
fn is_stored(tables: &Tables, object: &Object) -> bool {
    fn has<K: Indexed + PartialEq>(tables: &Tables, object: &Object) -> Option<bool> {
        let object = K::of(object)?;
        Some(K::table(tables).get(object.namespace(), object.name())?.object == *object)
    }
    has::<Issue>(tables, object).or(has::<AIInsight>(tables, object)) == Some(true)
}
