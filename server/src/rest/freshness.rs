//! Tells clients how old the data of a response is. Fails if there is no data.

use super::Error;
use crate::http::headers::add_warning;
use axum::response::Response;
use http::{HeaderName, HeaderValue};
use jiff::Timestamp;
use opsdeck_api::phrase;
use opsdeck_resources::{Kind, moment};
use opsdeck_store::source::{Source, SyncState, UnavailableReason};

/// Time of the last update, if the source is disconnected.
const DATA_AS_OF: HeaderName = HeaderName::from_static("x-data-as-of");

/// The freshness of a response that is made from several kinds.
#[derive(Debug, Default, Eq, PartialEq)]
pub(super) struct Freshness {
    as_of: Option<Timestamp>,
    /// Kinds whose objects are missing from the response.
    unavailable: Vec<Kind>,
}

// === impl Freshness ===

impl Freshness {
    /// Returns an error if the first kind is unavailable. The others are optional.
    pub(super) fn of(kinds: &[Kind], source: &dyn Source) -> Result<Self, Error> {
        let mut freshness = Self::default();
        for (index, kind) in kinds.iter().enumerate() {
            match source.sync_state(*kind) {
                SyncState::Current => {}
                SyncState::AsOf(since) => {
                    freshness.as_of = Some(freshness.as_of.map_or(since, |earlier| earlier.min(since)));
                }
                SyncState::Syncing => {
                    let message = phrase!("{kind} objects are still being loaded from the cluster");
                    return Err(Error::unavailable(message));
                }
                SyncState::Unavailable(reason) if index == 0 => {
                    let crd = crd_name(*kind);
                    return Err(Error::kind_unavailable(match reason {
                        UnavailableReason::NotInstalled => {
                            phrase!("the CustomResourceDefinition {crd} is not installed in the cluster")
                        }
                        UnavailableReason::Forbidden => {
                            phrase!("the service account of this server needs the verbs get, list and watch on {crd}")
                        }
                    }));
                }
                SyncState::Unavailable(_) => freshness.unavailable.push(*kind),
            }
        }
        Ok(freshness)
    }

    pub(super) fn add_headers(&self, mut response: Response) -> Response {
        let headers = response.headers_mut();
        if let Some(Ok(value)) = self.as_of.map(|since| HeaderValue::try_from(moment::format(since))) {
            headers.insert(DATA_AS_OF, value);
        }
        for kind in &self.unavailable {
            add_warning(headers, &format!("{kind} objects are unavailable and not included"));
        }
        response
    }
}

/// Returns the time of the oldest data, or None if all data is current.
pub(super) fn data_as_of(source: &dyn Source) -> Option<Timestamp> {
    let states = Kind::ALL.into_iter().map(|kind| source.sync_state(kind));
    let as_of = states.filter_map(|state| match state {
        SyncState::AsOf(since) => Some(since),
        SyncState::Current | SyncState::Syncing | SyncState::Unavailable(_) => None,
    });
    as_of.min()
}

/// Returns a name such as `issues.platform.chatcli.io`.
fn crd_name(kind: Kind) -> String {
    match kind.api_version().split_once('/') {
        Some((group, _)) => format!("{}.{group}", kind.plural()),
        None => kind.plural().to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use http::{StatusCode, header};
    use opsdeck_store::source::{Batch, CommitFuture};
    use opsdeck_testkit::fixtures::at;
    use std::collections::HashMap;

    /// A source whose other kinds are current.
    struct FakeSource(HashMap<Kind, SyncState>);

    impl Source for FakeSource {
        fn commit(&self, _: Batch) -> CommitFuture<'_> {
            unreachable!("the tests do not write")
        }

        fn sync_state(&self, kind: Kind) -> SyncState {
            self.0.get(&kind).copied().unwrap_or(SyncState::Current)
        }
    }

    fn source<const N: usize>(states: [(Kind, SyncState); N]) -> FakeSource {
        FakeSource(states.into())
    }

    fn response(kinds: &[Kind], source: &FakeSource) -> Response {
        Freshness::of(kinds, source).unwrap().add_headers(Response::default())
    }

    #[test]
    fn oldest_kind_determines_response_age() {
        let source = source([
            (Kind::Issue, SyncState::AsOf(at("2026-09-23T12:00:05Z"))),
            (Kind::Runbook, SyncState::AsOf(at("2026-09-23T12:00:00Z"))),
        ]);
        let response = response(&[Kind::Issue, Kind::Instance, Kind::Runbook], &source);
        assert_eq!(response.headers()[DATA_AS_OF], "2026-09-23T12:00:00Z");
    }

    #[test]
    fn current_response_has_no_headers() {
        let response = response(&[Kind::Instance], &source([]));
        assert!(response.headers().is_empty());
    }

    #[test]
    fn unavailable_main_kind_returns_503() {
        let unavailable = SyncState::Unavailable(UnavailableReason::NotInstalled);
        let error = Freshness::of(&[Kind::Runbook], &source([(Kind::Runbook, unavailable)])).unwrap_err();
        assert_eq!(error.status(), StatusCode::SERVICE_UNAVAILABLE);
        assert!(error.message().contains("runbooks.platform.chatcli.io"));
    }

    #[test]
    fn unavailable_optional_kind_adds_warning() {
        let unavailable = SyncState::Unavailable(UnavailableReason::Forbidden);
        let response = response(&[Kind::Issue, Kind::Runbook], &source([(Kind::Runbook, unavailable)]));
        let warning = response.headers()[header::WARNING].to_str().unwrap();
        assert!(warning.contains("Runbook"), "{warning}");
    }

    #[test]
    fn syncing_kind_returns_503() {
        let error = Freshness::of(&[Kind::Issue], &source([(Kind::Issue, SyncState::Syncing)])).unwrap_err();
        assert_eq!(error.status(), StatusCode::SERVICE_UNAVAILABLE);
    }
}
