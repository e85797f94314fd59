//! Counts and lists the incidents, pages and proposals of a row.

use super::{opsdeck::Opsdeck, scenarios::Row};
use crate::bad_commits::text;
use jiff::Timestamp;
use opsdeck_testkit::receivers::Receiver;
use serde_json::{Value, json};
use std::{collections::BTreeSet, env, fs, path::Path, time::Instant};

pub(super) const HEADER: &str = "\
| Row               | Incidents | Pages | Proposals | Chat | Root named | First incident | First page | \
Took   | Wanted |
|---|---|---|---|---|---|---|---|---|---|";

pub(super) struct Run {
    pub started: Instant,
    /// The start of the situation, from which all times count.
    pub began: Instant,
    /// The incidents before the repair.
    pub during: Vec<Value>,
    /// The table of nodes and pods before the repair.
    pub pods: String,
}

pub(super) struct Report {
    pub line: String,
    pub details: String,
}

impl Run {
    pub(super) fn report(self, row: &Row, opsdeck: &Opsdeck) -> Report {
        let (incidents, proposals) = (opsdeck.incidents(), opsdeck.list("remediations"));
        let (pager, chat) = (self.messages(&opsdeck.pager), self.messages(&opsdeck.chat));
        let pages = pages(&pager);
        let line = format!(
            "| {:17} | {:9} | {:5} | {:9} | {:4} | {:10} | {:>14} | {:>10} | {:4} s | {} |",
            row.name,
            incidents.len(),
            pages.len(),
            proposals.len(),
            chat.len(),
            self.root_named(row),
            incidents
                .first()
                .map_or(String::new(), |first| format!("{} s", self.opened(first))),
            pages
                .first()
                .map_or(String::new(), |first| format!("{} s", first["seconds"])),
            self.started.elapsed().as_secs(),
            row.wanted,
        );
        let mut details = Vec::from_iter(incidents.iter().map(|incident| self.describe(incident)));
        for page in pages {
            let summary = text(&page["body"]["payload"]["summary"]);
            details.push(format!("  page at {} s: {summary}", page["seconds"]));
        }
        for proposal in &proposals {
            let [namespace, title] = ["namespace", "title"].map(|member| text(&proposal[member]));
            details.push(format!("  proposal in {namespace}: {title}"));
        }
        let details = details.join("\n");
        if let Some(directory) = env::var_os("OPSDECK_REPORTS") {
            let directory = Path::new(&directory).join(row.name);
            fs::create_dir_all(&directory).unwrap();
            for (name, content) in [
                ("report.txt", format!("{HEADER}\n{line}\n{details}\n")),
                ("incidents-before-repair.json", format!("{:#}", json!(self.during))),
                ("incidents.json", format!("{:#}", json!(incidents))),
                ("proposals.json", format!("{:#}", json!(proposals))),
                ("messages.json", format!("{:#}", json!({"pager": pager, "chat": chat}))),
                ("pods.txt", self.pods),
                ("server.log", opsdeck.server.log()),
            ] {
                fs::write(directory.join(name), content).unwrap();
            }
        }
        Report { line, details }
    }

    fn messages(&self, receiver: &Receiver) -> Vec<Value> {
        let tenths = |at: Instant| ((at - self.started).as_millis() / 100) as f64;
        let seconds = |at| (tenths(at) - tenths(self.began)) / 10.0;
        let requests = receiver.accepted().into_iter();
        Vec::from_iter(requests.map(|request| json!({"seconds": seconds(request.at), "body": request.json})))
    }

    fn opened(&self, incident: &Value) -> i64 {
        let created: Timestamp = text(&incident["creationTimestamp"]).parse().unwrap();
        created.as_second() - (Timestamp::now() - self.began.elapsed()).as_second()
    }

    fn root_named(&self, row: &Row) -> &'static str {
        let are_in = |part: fn(&Value) -> String| {
            let parts = String::from_iter(self.during.iter().map(part));
            row.roots
                .iter()
                .all(|root| root.split('|').any(|name| parts.contains(name)))
        };
        match row.roots {
            [] => "",
            _ if are_in(object) => "yes",
            _ if are_in(|incident| object(incident) + &detail(incident)) => "in a text",
            _ => "no",
        }
    }

    /// Describes an incident as it was before the repair, with its stage at the end.
    fn describe(&self, last: &Value) -> String {
        let is_same = |other: &&Value| other["name"] == last["name"] && other["namespace"] == last["namespace"];
        let incident = self.during.iter().find(is_same).unwrap_or(last);
        let [cause, severity, stage] = [&incident["cause"], &incident["severity"], &last["status"]["stage"]].map(text);
        let (seconds, object, detail) = (self.opened(last), object(incident), detail(incident));
        format!("  {seconds:4} s  {object}, {cause}, {severity}, {stage}: {detail}")
    }
}

/// Returns the triggers that open an alert. A trigger for an open alert pages nobody.
fn pages(messages: &[Value]) -> Vec<&Value> {
    let (mut open, mut pages) = (BTreeSet::new(), Vec::new());
    for message in messages {
        let key = text(&message["body"]["dedup_key"]);
        match text(&message["body"]["event_action"]) {
            "trigger" if open.insert(key) => pages.push(message),
            "resolve" => _ = open.remove(key),
            _ => {}
        }
    }
    pages
}

fn object(incident: &Value) -> String {
    let [kind, namespace, name] = ["kind", "namespace", "name"].map(|member| text(&incident["resource"][member]));
    format!("{kind} {namespace}/{name}").replace(" /", " ")
}

fn detail(incident: &Value) -> String {
    let mut parts = ["description", "causeSummary", "resolution"]
        .map(|member| text(&incident[member]))
        .to_vec();
    parts.retain(|part| !part.is_empty());
    parts.join(" | ").replace('\n', " ")
}
