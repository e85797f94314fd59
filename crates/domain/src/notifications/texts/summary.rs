//! Writes one message in place of those about many incidents.

use super::{
    message::{IncidentFacts, Message, Subject, Summary, SummaryLine},
    render::Sender,
};
use crate::{
    formats::text::shorten,
    incidents::record::status::CLOSED_STATES,
    notifications::{
        record::{
            Entry,
            alert::{AlertKey, Batch},
        },
        routing::route::message_id,
    },
};
use jiff::Timestamp;
use opsdeck_resources::Severity;
use std::collections::BTreeMap;

const MAX_LINES: usize = 15;
/// Every channel shows this much, so each incident has a line or is named in the text.
const MAX_LINES_BYTES: usize = 5500;
const MAX_CAUSE_CHARS: usize = 200;

/// The waiting entries of one incident, with the message of the last one.
#[derive(Debug)]
pub struct Member<'a> {
    pub entries: &'a [Entry],
    pub message: Message,
}

impl Sender<'_> {
    /// Returns None without members.
    pub fn summary(self, members: &[Member<'_>], now: Timestamp) -> Option<Message> {
        let entries = || members.iter().flat_map(|member| member.entries);
        let batch = entries().next()?.batch;
        let mut ids: Vec<_> = entries().map(|entry| entry.id.as_str()).collect();
        ids.sort_unstable();
        let sorted = sorted(members);
        let (first, mut facts) = sorted.first().map(|(member, facts)| (member, (*facts).clone()))?;
        facts
            .mentions
            .extend(sorted.iter().flat_map(|(_, it)| it.mentions.clone()));
        let (total, open) = (sorted.len(), sorted.iter().filter(|(_, it)| is_open(it)).count());
        let is_merged = |member: &&Member<'_>| member.entries.last().is_some_and(Entry::is_merge);
        let title = match (batch, members.iter().filter(is_merged).count()) {
            (Some(Batch::Installation(_)), _) => {
                facts.severity = Severity::Low;
                format!("Problems from before the installation of Opsdeck: {total}")
            }
            (Some(_), _) if total == 1 => first.message.title.clone(),
            (Some(_), _) => format!("{total} more incidents, such as {}", facts.description),
            (None, 0) => format!("{total} incidents: {open} open, {} resolved", total - open),
            (None, _) => format!("{total} incidents: {open} open, {} merged or resolved", total - open),
        };
        if let Some(batch) = batch {
            facts.set_alert(&AlertKey::of_summary(batch));
        }
        let mut bytes = 0;
        let lines = sorted.iter().take(MAX_LINES).map(|(member, facts)| line(member, facts));
        let lines = Vec::from_iter(lines.take_while(|line| {
            bytes += line.text.len() + line.link.as_ref().map_or(0, String::len);
            bytes <= MAX_LINES_BYTES
        }));
        let rest = &sorted[lines.len()..];
        let names = rest.iter().map(|(_, it)| short_name(it));
        let mut text = match ids.len() {
            1 => "This summary replaces one message.".to_owned(),
            count => format!("This summary replaces {count} messages."),
        };
        if !rest.is_empty() {
            text += &format!(" Not listed below: {}", Vec::from_iter(names).join(", "));
        }
        Some(Message {
            id: message_id(&ids.concat()),
            cluster: self.cluster.to_owned(),
            at: now,
            title,
            text,
            link: self.link(&["incidents"]),
            subject: Subject::Summary(Summary {
                lines,
                omitted: rest.len(),
                facts: Box::new(facts),
            }),
        })
    }
}

/// Puts the open and severe incidents first, and among them one of each cause and of each namespace,
/// the rarest first. So the many incidents of a storm cannot displace an unrelated one.
fn sorted<'a>(members: &'a [Member<'a>]) -> Vec<(&'a Member<'a>, &'a IncidentFacts)> {
    let (mut groups, mut signals) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::<_, usize>::new());
    let mut namespaces = BTreeMap::<_, usize>::new();
    for member in members {
        if let Subject::Incident(_, facts) = &member.message.subject {
            let mut cause = facts.evidence.replace(&facts.resource.name, "");
            cause.retain(char::is_alphabetic);
            let rank = (!is_open(facts), &facts.severity, !is_news(member));
            let group = groups.entry((rank, &facts.signal, cause)).or_default();
            group.push((member, &**facts));
            *signals.entry(&facts.signal).or_default() += 1;
            *namespaces.entry(&facts.resource.namespace).or_default() += 1;
        }
    }
    let mut ranked = Vec::new();
    for ((rank, signal, _), group) in &groups {
        let mut turns = BTreeMap::<_, usize>::new();
        let mut ordered = Vec::new();
        for member @ (_, facts) in group {
            let turn = turns.entry(&facts.resource.namespace).or_default();
            *turn += 1;
            ordered.push(((*turn, namespaces.get(&facts.resource.namespace)), *member));
        }
        ordered.sort_by_key(|(turn, _)| *turn);
        for (place, ((_, neighbors), member)) in ordered.into_iter().enumerate() {
            ranked.push(((rank, place, group.len(), signals.get(signal), neighbors), member));
        }
    }
    ranked.sort_by_key(|(order, _)| *order);
    // Each incident of one namespace's storm can have a cause of its own.
    let mut earlier = BTreeMap::<_, usize>::new();
    for ((rank, place, ..), (_, facts)) in &mut ranked {
        let facts: &IncidentFacts = facts;
        let count = earlier.entry((*rank, facts.resource.namespace.clone())).or_default();
        *place = (*place).max(*count);
        *count += 1;
    }
    ranked.sort_by_key(|(order, _)| *order);
    ranked.into_iter().map(|(_, member)| member).collect()
}

fn short_name(facts: &IncidentFacts) -> String {
    if opsdeck_api::ResourceRef::is_group_kind(&facts.resource.kind) {
        return facts.description.clone();
    }
    format!("{}/{}", facts.resource.namespace, facts.resource.name)
}

fn line(member: &Member<'_>, facts: &IncidentFacts) -> SummaryLine {
    let mut text = member.message.title.clone();
    if !facts.resource.namespace.is_empty() {
        text += &format!(" ({})", facts.resource.namespace);
    }
    if is_open(facts) && is_news(member) && facts.severity == Severity::Critical {
        let cause = shorten(&facts.cause, MAX_CAUSE_CHARS);
        let evidence = Some(facts.evidence.as_str()).filter(|evidence| !cause.contains(evidence));
        let evidence = evidence.or(facts.clues.first().map(String::as_str));
        text = format!(
            "{text} {cause} {}",
            shorten(evidence.unwrap_or_default(), MAX_CAUSE_CHARS)
        );
    }
    SummaryLine {
        severity: facts.severity.clone(),
        text: text.trim_end().to_owned(),
        link: member.message.link.clone(),
    }
}

fn is_news(member: &Member<'_>) -> bool {
    (member.entries.iter()).any(|entry| entry.is_worsening() || entry.batch.is_some())
}

fn is_open(facts: &IncidentFacts) -> bool {
    !CLOSED_STATES.contains(&facts.state)
}
