//! Pasted text without JSON or YAML: the output of `kubectl describe`, tables and logs.

use super::{describe, layout, split};
use opsdeck_diagnosis::{Finding, LogRules, ResourceRef, Table, diagnose_log, is_log};
use std::{
    collections::{BTreeSet, VecDeque},
    io::{self, Read},
};

/// Bytes that are kept of the end of a text.
pub(super) const MAX_TEXT_SIZE: usize = 4 << 20;
/// Starts of objects in one line. A damaged one would look like a log, because it has times.
const JSON_STARTS: [&str; 3] = [r#"{"apiVersion":"#, r#"{"items":"#, r#"{"kind":"#];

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

    /// Returns the lines without colors and Markdown, or None for a text with objects.
    pub(super) fn into_lines(mut self) -> Option<Vec<String>> {
        let lines = split::read_lines(&mut self.bytes).ok()?;
        let lines: Vec<_> = lines
            .iter()
            .filter_map(|line| without_markdown(&split::plain(line)))
            .collect();
        let is_json = |line: &str| JSON_STARTS.iter().any(|start| line.starts_with(start));
        let is_other = |line: &String| layout::is_start_of_object(line) || is_json(line) || line.contains('\0');
        (!lines.iter().any(is_other)).then_some(lines)
    }
}

/// Removes the marks of quotes and code. Returns None for a fence.
fn without_markdown(line: &str) -> Option<String> {
    let line = line
        .strip_prefix('>')
        .map_or(line, |rest| rest.strip_prefix(' ').unwrap_or(rest));
    let is_fence = matches!(line.trim().get(..3), Some("```" | "~~~")) && !line.trim().contains(' ');
    (!is_fence).then(|| line.trim_start_matches('`').to_owned())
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
}

/// Cuts a text at each command and each described object.
pub(super) fn outputs(lines: &[String]) -> Vec<Output<'_>> {
    let is_start = |index: &usize| arguments(&lines[*index]).is_some() || describe::is_start(&lines[*index..]);
    let starts = (1..lines.len()).filter(is_start);
    let bounds: Vec<_> = [0].into_iter().chain(starts).chain([lines.len()]).collect();
    let mut command = Vec::new();
    let outputs = bounds.windows(2).map(|bounds| {
        let mut lines = &lines[bounds[0]..bounds[1]];
        if let Some(arguments) = lines.first().and_then(|line| arguments(line)) {
            (command, lines) = (arguments, &lines[1..]);
        }
        let arguments = command.clone();
        Output { arguments, lines }
    });
    outputs.collect()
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
        const WITHOUT_VALUE: &[&str] = &["-f", "-p", "--follow", "--previous", "--timestamps"];
        let start = self.arguments.iter().position(|word| *word == "logs")?;
        let takes_value = |word: &str| word.starts_with('-') && !word.contains('=') && !WITHOUT_VALUE.contains(&word);
        let mut pairs = self.arguments[start..].windows(2);
        let pair = pairs.find(|pair| !takes_value(pair[0]) && !pair[1].starts_with('-'))?;
        Some(pair[1].trim_start_matches("pod/"))
    }
}

impl Excerpt {
    /// Adds the tables and the log of an output. `name` is the name of its file.
    pub(super) fn add_output(&mut self, name: &str, output: &Output<'_>, rules: &LogRules) {
        let (namespace, pod) = (output.namespace().unwrap_or_default(), output.logged_pod());
        let (mut table, mut other_lines) = (None, Vec::new());
        for line in output.lines {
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
                None => other_lines.push(line.clone()),
            }
        }
        if pod.is_some() && !other_lines.is_empty() || is_log(&other_lines, rules) {
            self.logs += 1;
            self.namespaces.insert(namespace.to_owned());
            let resource = ResourceRef::new("Log", "", pod.unwrap_or(name));
            self.findings
                .extend(diagnose_log(resource, &masked(&other_lines), rules));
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
