//! Puts into words what an acknowledgement has stopped, as far as its reader may know that.

use crate::{
    incidents::record::{
        annotations, origin,
        responses::{self, Responder, Standing},
        status::is_open,
        team_responses,
    },
    notifications::{
        pagers::ringing::{AlertAudience, ChannelAlert, PagerStates, Ringing},
        routing::route::Route,
        view,
    },
};
use opsdeck_api::{
    Phrase,
    access::Scope,
    acknowledgement::{AcknowledgementResult, AffectedTeam, PagerStatus},
    incident::Acknowledged,
    phrase,
    why::{WhyAnswer, WhyQuestion},
};
use opsdeck_resources::{Issue, moment};

const MAX_NAMED_NAMESPACES: usize = 3;

/// Somebody who reads an incident, or only their share of it.
#[derive(Debug)]
pub struct Reader<'a, 'p> {
    /// The whole incident.
    pub root: &'a Issue,
    pub scope: &'a Scope,
    pub responder: &'a Responder,
    pub pagers: &'a PagerStates<'p>,
}

impl Reader<'_, '_> {
    /// Describes the acknowledgement that the reader has just given.
    pub fn result(&self) -> AcknowledgementResult {
        let mut alerts: Vec<_> = self.alerts().iter().map(|alert| self.status(alert)).collect();
        alerts.sort_by(|a, b| (a.ringing, a.text.as_str()).cmp(&(b.ringing, b.text.as_str())));
        alerts.dedup();
        let texts = alerts.iter().map(|alert| alert.text.clone());
        let limit = self.limit(alerts.iter().any(|alert| alert.ringing));
        let sentences = [phrase!("Acknowledged.")].into_iter().chain(limit).chain(texts);
        AcknowledgementResult {
            message: Phrase::join(sentences, " "),
            alerts,
        }
    }

    /// Returns the message of [`Self::result`], unless the acknowledgement has stopped everything.
    pub fn warning(&self) -> Option<Phrase> {
        let result = self.result();
        (result.alerts.iter().any(|alert| alert.ringing) || self.limit(false).is_some()).then_some(result.message)
    }

    /// Names the alerts that ring although somebody has acknowledged.
    pub fn why(&self) -> Vec<WhyAnswer> {
        if !responses::is_acknowledged(self.root) && !team_responses::has_any(self.root, self.scope) {
            return Vec::new();
        }
        let answer = |alert: &ChannelAlert<'_>| {
            let answer = WhyQuestion::Ringing.answer(self.who_can_stop(alert)?, "");
            Some(answer.about(&self.channel(alert.route)))
        };
        self.alerts().iter().filter_map(answer).collect()
    }

    /// Returns None unless the reader is an operator of an affected namespace.
    pub fn team(&self) -> Option<AffectedTeam> {
        let mut namespaces = self.responder.affected_namespaces(self.root);
        let mut act = team_responses::of_all(self.root, &namespaces);
        // A team whose own incident is stored in Opsdeck's namespace is no operator there.
        if origin::displaced_from(self.root).is_some() && self.responder.standing(self.root) == Some(Standing::Owner) {
            namespaces = vec![self.root.spec.resource.namespace.clone()];
            act = annotations::acknowledgement(self.root).take_if(|_| responses::is_acknowledged(self.root));
        }
        if namespaces.is_empty() {
            return None;
        }
        let can_stop = |alert: &ChannelAlert<'_>| match &alert.audience {
            AlertAudience::Affected(waiting) => {
                alert.state == Ringing::Yes && waiting.iter().any(|it| namespaces.contains(it))
            }
            AlertAudience::Owner { .. } => false,
        };
        Some(AffectedTeam {
            ringing: self.alerts().iter().any(can_stop),
            acknowledged: act.map(|act| Acknowledged {
                by: act.by.unwrap_or_default(),
                at: act.at.map(moment::format).unwrap_or_default(),
                ..Acknowledged::default()
            }),
            namespaces,
        })
    }

    /// Tells for whom the acknowledgement does not count, unless a ringing alert shows that.
    fn limit(&self, is_ringing: bool) -> Option<Phrase> {
        if self.responder.standing(self.root) == Some(Standing::Affected) {
            let own = names(&self.responder.affected_namespaces(self.root));
            if responses::is_acknowledged(self.root) || !is_open(self.root) {
                return Some(phrase!("This counts only for {own}."));
            }
            return Some(phrase!(
                "This counts only for {own}. The owner of the cause has not acknowledged yet."
            ));
        }
        let is_partial = is_open(self.root) && !responses::is_fully_acknowledged(self.root);
        (is_partial && !is_ringing)
            .then(|| phrase!("This counts only for your namespaces, and the outage affects others too."))
    }

    /// An affected team must not learn which other teams are affected.
    fn alerts(&self) -> Vec<ChannelAlert<'_>> {
        let mut alerts = self.pagers.of(self.root);
        if !self.sees_cause() {
            alerts.retain(|alert| match &alert.audience {
                AlertAudience::Affected(namespaces) => namespaces.iter().any(|it| self.scope.contains(it)),
                AlertAudience::Owner { .. } => alert.state == Ringing::Yes,
            });
        }
        alerts
    }

    fn status(&self, alert: &ChannelAlert<'_>) -> PagerStatus {
        let (route, who) = (alert.route, self.who_can_stop(alert));
        let place = if self.sees(route) {
            Phrase::verbatim(&route.id)
        } else if route.namespaces.is_none() {
            phrase!("the shared pager")
        } else {
            phrase!("another team's pager")
        };
        PagerStatus {
            channel: self.channel(route),
            kind: route.kind.to_string(),
            ringing: who.is_some(),
            text: match who {
                Some(who) => phrase!("The alert in {place} keeps ringing. {who}"),
                None => phrase!("The alert in {place} stops."),
            },
        }
    }

    /// Returns None if the alert does not ring.
    fn who_can_stop(&self, alert: &ChannelAlert<'_>) -> Option<Phrase> {
        let cause = &self.root.spec.resource.namespace;
        Some(match (alert.state, &alert.audience) {
            (Ringing::No, _) => return None,
            (Ringing::ForOtherIncident, _) => {
                phrase!("It is a summary, which stops when its other incidents are acknowledged too.")
            }
            // Rights do not tell apart the teams that share the namespace of the cause.
            (_, AlertAudience::Affected(waiting)) if waiting.contains(cause) => {
                phrase!("Acknowledge it in the pager.")
            }
            (_, AlertAudience::Affected(waiting)) => {
                let known = Vec::from_iter(waiting.iter().filter(|it| self.scope.contains(it)).cloned());
                if known.is_empty() {
                    phrase!("An operator of the affected team can stop it.")
                } else {
                    phrase!("An operator of {} can stop it.", names(&known))
                }
            }
            _ if !self.sees_cause() => phrase!("The owner of the cause can stop it."),
            _ if cause.is_empty() => phrase!("An operator of the whole cluster can stop it."),
            (_, AlertAudience::Owner { needs_others: false }) => phrase!("An operator of {} can stop it.", cause),
            _ if alert.route.namespaces.is_some() => {
                phrase!("An operator of all affected namespaces of that team can stop it.")
            }
            _ => phrase!("An operator of {cause} can stop it if they may also comment in each affected namespace."),
        })
    }

    fn sees_cause(&self) -> bool {
        self.scope.contains(&self.root.spec.resource.namespace)
    }

    fn sees(&self, route: &Route) -> bool {
        let mut namespaces = route.namespaces.iter().flatten();
        view::is_visible(&route.id, self.scope) || namespaces.any(|it| self.scope.contains(it))
    }

    fn channel(&self, route: &Route) -> String {
        if self.sees(route) {
            return route.id.clone();
        }
        route.kind.to_string()
    }
}

fn names(namespaces: &[String]) -> String {
    match namespaces.split_at_checked(MAX_NAMED_NAMESPACES) {
        Some((first, rest)) if !rest.is_empty() => format!("{} +{}", first.join(", "), rest.len()),
        _ => namespaces.join(", "),
    }
}
