//! The journal of changes.

mod revealed;

use self::revealed::Revealed;
use crate::rest::{Error, request::ApiRequest};
use axum::response::Response;
use jiff::Timestamp;
use opsdeck_api::{
    API_VERSION,
    change::{ChangeCoverage, ChangeItem, ChangeList},
    phrase,
    verdict::VerdictState,
};
use opsdeck_cluster::journal::Entry;
use opsdeck_domain::{
    formats::duration::parse_typed,
    incidents::record::owners::Owners,
    views::changes::{Change, Culprits, MAX_UPGRADE_TIME, deploys_of, items_with_history},
};
use opsdeck_resources::moment;
use std::{cmp::Reverse, collections::BTreeSet, sync::Arc};

const DEFAULT_PERIOD: &str = "1h";
/// Bounds the search for the incidents of changes, which reads a record of each.
const MAX_INCIDENTS: usize = 1000;
const INVALID_VERDICT: &str = "verdict must be RollingOut, Watching, Healthy, Failed or Unclear";

/// List changes
///
/// Returns the changes of the cluster's objects, newest first. The server keeps seven days at most.
/// Objects without a namespace need a role for the whole cluster.
#[utoipa::path(
    get,
    path = "/changes",
    params(
        ("since" = Option<String>, Query, description = "A duration such as `30m` or `2d`, or a time in RFC 3339. The default is `1h`."),
        ("verdict" = Option<VerdictState>, Query, description = "Selects the changes with this verdict. Can be repeated."),
        ("owner" = Option<Vec<String>>, Query, description = "Selects by the owner of the object, or else of its namespace."),
        ("revealed" = Option<bool>, Query, description = "Adds what `opsdeck changes` finds in the objects. Needs `--read-objects`."),
        ("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences."),
    ),
    responses((status = 200, body = ChangeList)),
)]
pub(crate) async fn list_changes(request: ApiRequest) -> Result<Response, Error> {
    let revealed = Revealed::read(&request).await;
    let since = request.params.get("since").unwrap_or(DEFAULT_PERIOD);
    let since = parse_time("since", since, revealed.as_ref().map_or(request.now, |it| it.now))?;
    let verdicts = parse_verdicts(&request)?;
    let respond = move |request: &ApiRequest| {
        let matches = request.params.object_filter();
        let mut entries = request.journal_entries(|Change { time, resource, .. }| {
            *time >= Some(since) && matches(&resource.kind, &resource.namespace, &resource.name)
        });
        let has_revealed = revealed.is_some();
        let mut revealed = revealed.map(|it| it.entries(request, since)).unwrap_or_default();
        revealed.retain(|entry| {
            let (kind, namespace, name) = entry.change.resource.key();
            matches(kind, namespace, name)
        });
        if !revealed.is_empty() {
            entries.extend(revealed.iter().cloned());
            entries.sort_by_key(|entry| Reverse(entry.change.time));
        }
        if !verdicts.is_empty() {
            entries.retain(|entry| entry.verdict.as_ref().is_some_and(|it| verdicts.contains(&it.state)));
        }
        retain_owned(&mut entries, request);
        let snapshot = request.snapshot();
        let recent = (snapshot.believed_incidents()).take_while(|incident| incident.created() >= since);
        let incidents = recent.chain(snapshot.open_incidents().filter(|incident| incident.created() < since));
        let culprits = Culprits::of(incidents.take(MAX_INCIDENTS), snapshot.own_namespace());
        let incident = |entry: &Entry| culprits.incident(&entry.change, entry.verdict.as_deref()).cloned();
        let behind_incidents = entries.iter().filter(|entry| incident(entry).is_some()).count();
        let (metadata, page) = request.params.page_of(entries)?;
        let mut items = request.masked_changes_among(&page, &revealed);
        for (item, entry) in items.iter_mut().zip(&page) {
            item.incident = incident(entry);
        }
        request.json(&ChangeList {
            api_version: API_VERSION.into(),
            kind: "ChangeList".into(),
            metadata,
            items,
            behind_incidents,
            revealed: has_revealed,
            coverage: request.change_coverage(None, since),
        })
    };
    request.run_blocking(respond).await
}

/// Applies the parameter `owner`.
fn retain_owned(entries: &mut Vec<Arc<Entry>>, request: &ApiRequest) {
    let wanted = request.params.get_all("owner");
    if wanted.is_empty() {
        return;
    }
    let observed = request.app.observed();
    let owners = observed.as_ref().map(|it| Owners::new(&it.cluster));
    entries.retain(|entry| {
        let owner = owners.as_ref().and_then(|owners| owners.of(&entry.change.resource));
        owner.is_some_and(|owner| wanted.contains(owner))
    });
}

fn is_watched(request: &ApiRequest, namespace: &str) -> bool {
    let watched = &request.app.watched_namespaces;
    watched.is_empty() || watched.iter().any(|name| name == namespace)
}

fn parse_verdicts(request: &ApiRequest) -> Result<Vec<VerdictState>, Error> {
    let parse = |word: &String| {
        let state = VerdictState::ALL
            .into_iter()
            .find(|state| state.as_str().eq_ignore_ascii_case(word));
        state.ok_or_else(|| Error::invalid("verdict", INVALID_VERDICT))
    };
    request.params.get_all("verdict").iter().map(parse).collect()
}

/// Parses the parameter `name`, which is a time or the duration before `now`.
pub(super) fn parse_time(name: &str, text: &str, now: Timestamp) -> Result<Timestamp, Error> {
    let period = parse_typed(text).ok().filter(|period| period.is_positive());
    let time = moment::parse(text).or_else(|| now.checked_sub(period?).ok());
    time.ok_or_else(|| {
        let message = phrase!("{name} must be a duration such as 30m or 2d, or a time such as 2026-09-23T12:00:00Z");
        Error::invalid(name, message)
    })
}

impl ApiRequest {
    /// Returns the selected changes that the caller may see, newest first.
    pub(super) fn journal_entries(&self, keep: impl Fn(&Change) -> bool) -> Vec<Arc<Entry>> {
        let scope = self.scope();
        let mut entries = self.app.journal.entries(|change| {
            let (kind, namespace, name) = change.resource.key();
            // The watch of Namespace objects also sees those that are not selected.
            let is_selected = kind != "Namespace" || is_watched(self, name);
            is_selected && keep(change) && scope.contains(namespace)
        });
        entries.reverse();
        entries
    }

    pub(super) fn masked_changes(&self, entries: &[Arc<Entry>]) -> Vec<ChangeItem> {
        self.masked_changes_among(entries, &[])
    }

    /// Also masks the credentials in `others`, which are changes that the journal lacks.
    fn masked_changes_among(&self, entries: &[Arc<Entry>], others: &[Arc<Entry>]) -> Vec<ChangeItem> {
        let with_texts = |entry: &Arc<Entry>| {
            let [from, to] = entry.texts();
            Change {
                from,
                to,
                failed_before: entry.failed_before.clone(),
                ..entry.change.clone()
            }
        };
        let shown: Vec<_> = entries.iter().map(with_texts).collect();
        let objects: BTreeSet<_> = shown.iter().map(|change| &change.resource).collect();
        let history = self.journal_entries(|change| objects.contains(&change.resource));
        let history: Vec<_> = history.iter().chain(others).map(|entry| entry.change.clone()).collect();
        let (observed, unknown) = (self.app.observed(), Default::default());
        let cluster = observed.as_ref().map_or(&unknown, |it| &it.cluster);
        let mut items = items_with_history(&shown, &history, cluster);
        let deploys = deploys_of(&shown, &self.changes_around(&shown), cluster);
        for ((item, entry), deploy) in items.iter_mut().zip(entries).zip(deploys) {
            item.deploy = deploy;
            item.verdict = entry.verdict.as_deref().cloned();
        }
        items
    }

    /// Returns the changes that can belong to the deploys of some others, with their verdicts.
    fn changes_around(&self, shown: &[Change]) -> Vec<Change> {
        let namespaces: BTreeSet<_> = shown.iter().map(|it| &it.resource.namespace).collect();
        let times = || shown.iter().filter_map(|it| it.time);
        let first = times().min().and_then(|time| time.checked_sub(MAX_UPGRADE_TIME).ok());
        let last = times().max().and_then(|time| time.checked_add(MAX_UPGRADE_TIME).ok());
        let entries =
            self.journal_entries(|it| namespaces.contains(&it.resource.namespace) && (first..=last).contains(&it.time));
        let with_verdict = |entry: &Arc<Entry>| Change {
            verdict: entry.verdict.as_ref().map(|it| it.state),
            ..entry.change.clone()
        };
        entries.iter().map(with_verdict).collect()
    }

    /// `namespace` is None for all namespaces of the caller.
    pub(super) fn change_coverage(&self, namespace: Option<&str>, since: Timestamp) -> ChangeCoverage {
        let scope = self.scope();
        let is_selected = |name: &str| scope.contains(name) && namespace.is_none_or(|only| only == name);
        let dropped_until = self.app.journal.dropped_until(is_selected);
        let (journal, observed) = (&self.app.journal, self.app.observed());
        let mut unread_kinds: BTreeSet<_> = observed.iter().flat_map(|it| it.unread_kinds.clone()).collect();
        unread_kinds.extend(journal.unread_optional_kinds().into_iter().map(String::from));
        ChangeCoverage {
            // There is no diagnosis while the cluster is unreachable.
            recording: journal.is_recording() && observed.is_some(),
            stored: journal.is_stored(),
            unread_kinds: unread_kinds.into_iter().collect(),
            dropped_until: dropped_until.filter(|until| *until >= since).map(moment::format),
        }
    }
}
