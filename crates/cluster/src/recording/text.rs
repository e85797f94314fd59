//! Pasted text without JSON or YAML: the output of `kubectl describe`, tables and logs.

use super::{describe, layout, split};
use opsdeck_diagnosis::{BareEvent, Finding, LogRules, ResourceRef, Table, diagnose_events, diagnose_log};
use std::{
    collections::{BTreeSet, VecDeque},
    io::{self, Read},
};

/// Bytes that are kept of the end of a text.
pub(super) const MAX_TEXT_SIZE: usize = 4 << 20;
/// Starts of objects in one line. A damaged one would look like a log, because it has times.
const JSON_STARTS: [&str; 3] = [r#"{"apiVersion":"#, r#"{"items":"#, r#"{"kind":"#];

/// Stands for each line that begins or ends a block of code in Markdown.
const FENCE: &str = "```";

/// The result for tables and logs without their objects. It tells nothing else about a cluster.
#[derive(Debug, Default)]
pub struct Excerpt {
    pub findings: Vec<Finding>,
    pub tables: usize,
    pub logs: usize,
    /// The namespaces of the rows and logs. An empty name stands for an unknown one.
    pub namespaces: BTreeSet<String>,
}

/// Keeps the end of a text that is read as a stream.
pub(super) struct Tail<'a> {
    input: &'a mut dyn Read,
    bytes: VecDeque<u8>,
    pub is_cut: bool,
}

impl<'a> Tail<'a> {
    pub(super) fn new(input: &'a mut dyn Read) -> Self {
        let (bytes, is_cut) = (VecDeque::new(), false);
        Self { input, bytes, is_cut }
    }

    /// Returns the lines without colors and Markdown. Of a text with objects, only the other blocks
    /// of Markdown count: in a dump, a description can be part of a log, which anybody can write.
    pub(super) fn into_lines(mut self, has_objects: bool) -> Option<Vec<String>> {
        if has_objects && (self.is_cut || !self.bytes.contains(&b'`')) {
            return None;
        }
        let lines = split::read_lines(&mut self.bytes).ok()?;
        let lines = Vec::from_iter(lines.iter().flat_map(|line| line.split('\r')).map(str::to_owned));
        let plain = |line: &String| without_markdown(&split::plain(line));
        let is_json = |line: &str| JSON_STARTS.iter().any(|start| line.starts_with(start));
        let is_other = |line: &String| layout::is_start_of_object(line) || is_json(line) || line.contains('\0');
        let all: Vec<_> = lines.iter().map(plain).collect();
        if !has_objects && !all.iter().any(is_other) {
            return Some(all);
        }
        let is_fence = |line: &String| line.starts_with(FENCE);
        if !lines.iter().any(is_fence) || lines.iter().any(|line| line.contains("==== START logs")) {
            return None;
        }
        let blocks = lines.split(is_fence).map(|block| {
            let is_text = !block.iter().any(|line| is_other(line) || line.trim() == "metadata:");
            Vec::from_iter(block.iter().filter(|_| is_text).map(plain))
        });
        Some(Vec::from_iter(blocks).join(&FENCE.to_owned()))
    }
}

/// Removes the marks of quotes and code, and gives all fences one form.
fn without_markdown(line: &str) -> String {
    let line = line
        .strip_prefix('>')
        .map_or(line, |rest| rest.strip_prefix(' ').unwrap_or(rest));
    // Python underlines a part of a traceback with `~~~^^^`.
    let is_fence = (line.trim().starts_with(FENCE) || line.starts_with("~~~")) && !line.trim().contains(' ');
    match line.starts_with('`') {
        _ if is_fence => FENCE.to_owned(),
        true => line.trim_matches('`').to_owned(),
        false => line.to_owned(),
    }
}

impl Read for Tail<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.input.read(buffer)?;
        let excess = (self.bytes.len() + count).saturating_sub(MAX_TEXT_SIZE);
        self.is_cut |= excess > 0;
        self.bytes.drain(..excess.min(self.bytes.len()));
        self.bytes.extend(&buffer[..count]);
        Ok(count)
    }
}

/// The output of one command, or text without its command.
pub(super) struct Output<'a> {
    /// The arguments of the last kubectl command.
    arguments: Vec<&'a str>,
    pub lines: &'a [String],
    /// True for a block of code below a line such as "The log:".
    pub is_called_log: bool,
}

/// Cuts a text at each command and each fence, and around each described object.
pub(super) fn outputs(lines: &[String]) -> Vec<Output<'_>> {
    let is_start =
        |&at: &usize| lines[at] == FENCE || arguments(&lines[at]).is_some() || describe::is_start(&lines[at..]);
    let starts = (1..lines.len()).filter(is_start);
    let bounds: Vec<_> = [0].into_iter().chain(starts).chain([lines.len()]).collect();
    let (mut outputs, mut command, mut is_code, mut last_line) = (Vec::new(), Vec::new(), false, None::<&String>);
    for bounds in bounds.windows(2) {
        let (mut lines, mut is_called_log) = (&lines[bounds[0]..bounds[1]], false);
        if let Some(arguments) = lines.first().and_then(|line| arguments(line)) {
            (command, lines, last_line) = (arguments, &lines[1..], None);
        } else if lines.first().is_some_and(|line| line == FENCE) {
            (is_code, lines) = (!is_code, &lines[1..]);
            // A command can stand above the block with its output.
            if let Some(line) = last_line {
                command.clear();
                let mut words = line.split(|c: char| !c.is_alphabetic());
                is_called_log = is_code && words.any(|word| matches!(word, "log" | "logs" | "Log" | "Logs"));
            }
        }
        last_line = lines.iter().rfind(|line| !line.trim().is_empty()).or(last_line);
        let (description, rest) = lines.split_at(if describe::is_start(lines) {
            describe::length(lines)
        } else {
            0
        });
        for lines in [description, rest] {
            let arguments = command.clone();
            outputs.push(Output {
                arguments,
                lines,
                is_called_log,
            });
        }
    }
    outputs.retain(|output| output.lines.iter().any(|line| !line.trim().is_empty()));
    outputs
}

/// Reads a line such as `ana@laptop:~$ kubectl get pods`.
fn arguments(line: &str) -> Option<Vec<&str>> {
    let mut words = line.split_whitespace();
    let mut previous = "$";
    while let Some(word) = words.next() {
        let follows_prompt = previous.ends_with(['$', '#', '%', '>', '❯']) || line.starts_with('➜');
        match word {
            "kubectl" | "oc" | "k" if follows_prompt => return Some(words.collect()),
            "sudo" | "k3s" | "microk8s" => {}
            _ => previous = word,
        }
    }
    None
}

impl<'a> Output<'a> {
    /// Returns the value of a flag with a short and a long name.
    pub(super) fn flag(&self, names: [&str; 2]) -> Option<&'a str> {
        let mut words = self.arguments.iter().copied().flat_map(|word| word.split('='));
        words.find(|word| names.contains(word))?;
        words.next()
    }

    pub(super) fn namespace(&self) -> Option<&'a str> {
        self.flag(["-n", "--namespace"])
    }

    pub(super) fn is_previous_log(&self) -> bool {
        self.arguments
            .iter()
            .any(|word| matches!(*word, "-p" | "--previous" | "--previous=true"))
    }

    /// Returns the pod of `kubectl logs`.
    pub(super) fn logged_pod(&self) -> Option<&'a str> {
        const WITHOUT_VALUE: &[&str] = &[
            "-f",
            "-p",
            "--follow",
            "--previous",
            "--timestamps",
            "--prefix",
            "--all-containers",
        ];
        let start = self.arguments.iter().position(|word| *word == "logs")?;
        let takes_value = |word: &str| word.starts_with('-') && !word.contains('=') && !WITHOUT_VALUE.contains(&word);
        let mut pairs = self.arguments[start..].windows(2);
        let pair = pairs.find(|pair| !takes_value(pair[0]) && !pair[1].starts_with('-'))?;
        Some(pair[1].trim_start_matches("pod/"))
    }
}

impl Excerpt {
    /// Adds the tables among some lines. Returns the other lines.
    pub(super) fn add_tables(&mut self, lines: &[&String], namespace: &str) -> Vec<String> {
        let (mut table, mut other_lines) = (None, Vec::new());
        for &line in lines {
            let is_header = Table::is_header(line);
            if is_header || table.is_none() {
                table = if is_header {
                    Table::new(line)
                } else {
                    Table::of_row(line)
                };
                self.tables += usize::from(table.is_some());
            }
            let row = table.as_ref().filter(|_| !is_header);
            let named = row.and_then(|table| table.namespace(line, namespace));
            self.namespaces.extend(named.map(str::to_owned));
            match row.and_then(|table| table.diagnose(&opsdeck_masking::text(line), namespace)) {
                Some(finding) => self.findings.push(finding),
                None if is_header && table.is_some() || Table::of_row(line).is_some() => {}
                None => other_lines.push(line.clone()),
            }
        }
        other_lines
    }

    pub(super) fn add_log(&mut self, resource: ResourceRef, namespace: &str, lines: &[String], rules: &LogRules) {
        self.logs += 1;
        self.namespaces.insert(namespace.to_owned());
        self.add_finding(diagnose_log(resource, &masked(lines), rules));
    }

    pub(super) fn add_events(&mut self, object: ResourceRef, events: &[BareEvent]) {
        self.tables += 1;
        self.namespaces.insert(object.namespace.clone());
        let finding = diagnose_events(object, events);
        if let Some(finding) = &finding {
            // The events tell more than the row of the object in another table.
            self.findings
                .retain(|it| it.resource != finding.resource || it.evidence.iter().any(|fact| fact.is_from_log()));
        }
        self.add_finding(finding);
    }

    /// Makes one finding of the replicas that fail with the same words.
    fn add_finding(&mut self, finding: Option<Finding>) {
        fn key(it: &Finding) -> impl PartialEq {
            let (kind, namespace, name) = it.resource.key();
            let workload = name.rsplit_once('-').map_or(name, |(start, _)| start);
            (kind, namespace, workload, it.evidence.first().map(|fact| &fact.text))
        }
        let Some(finding) = finding else { return };
        match self.findings.iter_mut().find(|it| key(it) == key(&finding)) {
            Some(same) if same.resource == finding.resource => {}
            Some(same) => same.affected.push(finding.resource),
            None => self.findings.push(finding),
        }
    }

    /// Adds the latest log of a container on a node.
    pub(super) fn add_container(&mut self, pod: ResourceRef, lines: &[String], has_restarted: bool, rules: &LogRules) {
        self.logs += 1;
        self.namespaces.insert(pod.namespace.clone());
        // Healthy programs log errors too, above all while a cluster starts, and then go on.
        let last = &lines[lines.len().saturating_sub(1)..];
        if has_restarted || diagnose_log(pod.clone(), last, rules).is_some() {
            self.findings.extend(diagnose_log(pod, &masked(lines), rules));
        }
    }
}

fn masked(lines: &[String]) -> Vec<String> {
    opsdeck_masking::text(&lines.join("\n"))
        .lines()
        .map(str::to_owned)
        .collect()
}
