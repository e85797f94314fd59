//! The channels that learn of refused pages and alerts.

use super::*;
use opsdeck_domain::notifications::{
    texts::render::Sender,
    warnings::{News, Refusal, Situation},
};
use std::collections::BTreeSet;

fn channel(id: &str, kind: ChannelType, scope: Option<&str>) -> Route {
    Route {
        id: id.into(),
        namespaces: scope.map(|namespace| vec![namespace.into()]),
        ..route(kind)
    }
}

fn routes() -> Vec<Route> {
    let mut routes = Vec::new();
    for (name, scope) in [("admins", None), ("shop", Some("shop")), ("bank", Some("bank"))] {
        routes.push(channel(name, ChannelType::Slack, scope));
        routes.push(channel(&format!("{name}-pager"), ChannelType::Pagerduty, scope));
    }
    routes
}

fn news(refusals: &[Refusal], route: &Route, warned: &BTreeSet<String>) -> Option<News> {
    let situation = Situation {
        refusals,
        routes: &routes(),
        own_namespace: "opsdeck",
    };
    let sender = Sender {
        cluster: "prod",
        dashboard_url: None,
    };
    situation.news(route, warned, sender, noon())
}

fn alerts(scope: Option<&str>) -> Refusal {
    Refusal::Alerts {
        key_name: "alertmanager".into(),
        namespaces: scope.map(|namespace| vec![namespace.into()]),
    }
}

#[test]
fn team_learns_only_of_its_refusals() {
    let pages = |channel: &str, followers: &[&str]| Refusal::Pages {
        channel: channel.into(),
        followers: followers.iter().map(ToString::to_string).collect(),
    };
    for (refusal, expected) in [
        (alerts(None), &["admins"][..]),
        (alerts(Some("shop")), &["admins", "shop"]),
        (pages("admins-pager", &["shop"]), &["admins"]),
        (pages("shop-pager", &[]), &["shop"]),
        (pages("shop-pager", &["admins", "bank"]), &["admins", "shop"]),
    ] {
        let mut told = routes();
        told.retain(|route| news(std::slice::from_ref(&refusal), route, &BTreeSet::new()).is_some());
        assert_eq!(
            Vec::from_iter(told.iter().map(|it| it.id.as_str())),
            expected,
            "{refusal:?}"
        );
    }
}

#[test]
fn owner_learns_of_no_other_team() {
    let chat = Route {
        owners: vec!["payments".into()],
        ..channel("payments", ChannelType::Slack, None)
    };
    let pages = Refusal::Pages {
        channel: "shop-pager".into(),
        followers: ["payments".into()].into(),
    };
    assert!(news(&[alerts(Some("shop")), pages], &chat, &BTreeSet::new()).is_none());
}

#[test]
fn warning_and_end_are_sent_once() {
    let (chat, refusals) = (routes().remove(0), [alerts(None)]);
    let first = news(&refusals, &chat, &BTreeSet::new()).unwrap();
    assert!(first.message.text.contains("API key alertmanager, so they page nobody"));
    assert!(news(&refusals, &chat, &first.warned).is_none());
    let last = news(&[], &chat, &first.warned).unwrap();
    assert_eq!(last.message.title, "Warning ended");
    assert!(news(&[], &chat, &last.warned).is_none());
}
