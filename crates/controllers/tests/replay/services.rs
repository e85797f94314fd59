//! Stand-ins for Prometheus and for the receivers of notifications, on one local port.

use super::{cluster::Shared, opsgenie, timeline::Texts};
use crate::runtime::Clock;
use axum::{Router, extract::Query};
use bytes::Bytes;
use http::{StatusCode, Uri};
use jiff::Timestamp;
use opsdeck_store::lock;
use serde_json::Value;
use std::{
    mem,
    sync::{Arc, Mutex},
};
use tokio::{net::TcpListener, task::yield_now};

/// Enough polls of the sockets for a response and the next request.
const POLLS_AFTER_REQUEST: usize = 8;

pub(super) struct Services {
    pub url: String,
    /// The status with which the pagers respond.
    pub pager_status: Arc<Mutex<StatusCode>>,
    received: Arc<Mutex<Vec<Notification>>>,
}

pub(super) struct Notification {
    pub time: Timestamp,
    /// The first segment of the path.
    pub channel: String,
    pub body: Value,
}

impl Services {
    /// Serves until the runtime ends.
    pub(super) async fn start(cluster: Shared, clock: Clock) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let received = Arc::<Mutex<Vec<Notification>>>::default();
        let pager_status = Arc::new(Mutex::new(StatusCode::ACCEPTED));
        let (inbox, status) = (received.clone(), pager_status.clone());
        let handler = move |uri: Uri, Query(query): Query<Texts>, body: Bytes| async move {
            tokio::spawn(hold_clock());
            if uri.path() == "/api/v1/query_range" {
                return query_range(&cluster, &query);
            }
            let status = *lock(&status);
            let of_opsgenie = uri.path().split_once(opsgenie::PATH);
            if (of_opsgenie.is_some() || uri.path().ends_with("/v2/enqueue")) && !status.is_success() {
                return (status, String::new());
            }
            let mut body: Value = serde_json::from_slice(&body).unwrap_or_default();
            if let Some((_, rest)) = of_opsgenie {
                body = opsgenie::event(rest, &body);
            }
            lock(&inbox).push(Notification {
                time: clock.now(),
                channel: uri.path().split('/').nth(1).unwrap_or_default().into(),
                body,
            });
            (StatusCode::ACCEPTED, "{}".to_owned())
        };
        tokio::spawn(axum::serve(listener, Router::<()>::new().fallback(handler)).into_future());
        Self {
            url,
            pager_status,
            received,
        }
    }

    /// Returns the notifications since the last call.
    pub(super) fn take(&self) -> Vec<Notification> {
        mem::take(&mut lock(&self.received))
    }
}

fn query_range(cluster: &Shared, query: &Texts) -> (StatusCode, String) {
    let [start, end] = ["start", "end"].map(|name| query[name].parse().unwrap());
    match &lock(cluster).metrics {
        metrics if metrics.is_down => (StatusCode::SERVICE_UNAVAILABLE, String::new()),
        metrics => (StatusCode::OK, metrics.query(&query["query"], start..=end).to_string()),
    }
}

/// A paused clock jumps to the next timer while tasks wait for sockets, but not while one yields.
async fn hold_clock() {
    for _ in 0..POLLS_AFTER_REQUEST {
        yield_now().await;
    }
}
