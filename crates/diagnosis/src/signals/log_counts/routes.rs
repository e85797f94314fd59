//! The routes that a container has served, and the requests that no longer find them.
//!
//! Dead links and scanners cause 404 at any time. It tells of a fault only on a route that has
//! worked.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::Pattern;
use crate::logs::requests::Request;

const MAX_ROUTES: usize = 32;
const MIN_SERVED: u32 = 3;
/// Not Found, Method Not Allowed and Gone.
const MISSING: [u16; 3] = [404, 405, 410];

/// The routes by [`Request::route`].
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub(crate) struct Routes(BTreeMap<u64, Route>);

#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
struct Route {
    served: u32,
    first_served: Timestamp,
    last_served: Timestamp,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    missing: Option<Box<Pattern>>,
}

impl Routes {
    pub(super) fn add(&mut self, request: Request, pod: &str, time: Timestamp, line: impl FnOnce() -> String) {
        let (Some(key), Some(status)) = (request.route, request.status) else {
            return;
        };
        if status < 400 {
            self.serve(key, time);
        } else if MISSING.contains(&status)
            && let Some(route) = self.0.get_mut(&key)
        {
            route.missing.get_or_insert_default().count(pod, time, line);
        }
    }

    fn serve(&mut self, key: u64, time: Timestamp) {
        if self.0.len() >= MAX_ROUTES && !self.0.contains_key(&key) {
            let rarest = self.0.iter().min_by_key(|(_, it)| (it.served, it.last_served));
            if let Some((&rarest, _)) = rarest {
                self.0.remove(&rarest);
            }
        }
        let route = self.0.entry(key).or_insert_with(|| Route {
            first_served: time,
            ..Route::default()
        });
        route.served = route.served.saturating_add(1);
        route.first_served = route.first_served.min(time);
        route.last_served = route.last_served.max(time);
    }

    /// Returns the routes that were served before `time`, each with its last success and its 404s.
    pub(crate) fn missing(&self, time: Timestamp) -> impl Iterator<Item = (Timestamp, &Pattern)> {
        let all = self.0.values();
        let known = all.filter(move |it| it.served >= MIN_SERVED && it.first_served < time);
        known.filter_map(|it| Some((it.last_served, it.missing.as_deref()?)))
    }

    pub(super) fn patterns_mut(&mut self) -> impl Iterator<Item = &mut Pattern> {
        self.0.values_mut().filter_map(|route| route.missing.as_deref_mut())
    }

    pub(super) fn prune(&mut self, keeps: impl Fn(Timestamp) -> bool) {
        self.0.retain(|_, route| keeps(route.last_served));
        for pattern in self.patterns_mut() {
            pattern.counts.retain(|start, _| keeps(super::time_of(*start)));
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}
