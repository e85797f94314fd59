//! Reads the tables that kubectl and other tools print, by the names of their columns.

use opsdeck_api::WorkloadKind;

use crate::model::ResourceRef;

/// The kind of the rows of a table that neither its columns nor its command tell.
pub(super) const UNKNOWN_KIND: &str = "Resource";
pub(super) const HELM_RELEASE: &str = "HelmRelease";
const ARGO_APPLICATION: &str = "Application";
/// The first columns of each kind. Without a header, the first entry of a kind applies.
#[rustfmt::skip]
const LAYOUTS: &[(&str, &[&str])] = &[
    ("Pod", &["READY", "STATUS", "RESTARTS", "AGE"]),
    ("Node", &["STATUS", "ROLES", "AGE"]),
    (WorkloadKind::Deployment.name(), &["READY", "UP-TO-DATE", "AVAILABLE", "AGE"]),
    (WorkloadKind::StatefulSet.name(), &["READY", "AGE"]),
    (WorkloadKind::DaemonSet.name(), &["DESIRED", "CURRENT", "READY", "UP-TO-DATE"]),
    (WorkloadKind::ReplicaSet.name(), &["DESIRED", "CURRENT", "READY", "AGE"]),
    (WorkloadKind::Job.name(), &["STATUS", "COMPLETIONS", "DURATION", "AGE"]),
    ("PersistentVolumeClaim", &["STATUS", "VOLUME"]),
    ("HorizontalPodAutoscaler", &["REFERENCE", "TARGETS", "MINPODS", "MAXPODS", "REPLICAS", "AGE"]),
    (HELM_RELEASE, &["REVISION", "UPDATED", "STATUS", "CHART"]),
    ("Backup", &["STATUS", "ERRORS", "WARNINGS", "CREATED"]),
    ("Restore", &["BACKUP", "STATUS", "STARTED", "COMPLETED"]),
    (ARGO_APPLICATION, &["SYNC STATUS", "HEALTH STATUS"]),
    (ARGO_APPLICATION, &["CLUSTER", "PROJECT", "STATUS", "HEALTH"]),
];
/// Columns that tell nothing about the kind. k9s adds PF.
const COMMON_COLUMNS: [&str; 3] = ["NAMESPACE", "NAME", "PF"];

/// The header of a table, and the kind of its objects.
#[derive(Debug)]
pub struct Table {
    kind: String,
    /// The names, each with the number of characters before it. They are 0 without a header.
    columns: Vec<(usize, String)>,
}

/// An object in a table.
#[derive(Debug)]
pub struct Row {
    pub resource: ResourceRef,
    /// The text of each column.
    pub(super) cells: Vec<(String, String)>,
}

impl Table {
    /// Returns whether a line is the header of a table of any kind.
    pub fn is_header(line: &str) -> bool {
        // `kubectl top` prints units such as `CPU(cores)`.
        let mut words = line.split_whitespace().filter_map(|word| word.split('(').next());
        words.clone().any(|word| column_name(word) == "NAME") && words.all(|word| !word.contains(char::is_lowercase))
    }

    /// Reads a header. `listed` is the kind that the command names.
    pub fn new(header: &str, listed: Option<&str>) -> Self {
        let mut cells = cells(header);
        if cells.len() == 1 {
            let joined = header.replace("SYNC STATUS", "SYNC").replace("HEALTH STATUS", "HEALTH");
            cells = joined.split_whitespace().map(|word| (0, word.to_owned())).collect();
        }
        let columns: Vec<_> = cells
            .iter()
            .map(|(at, name)| (*at, column_name(name).to_owned()))
            .collect();
        let names = columns.iter().map(|(_, name)| name.as_str());
        let own: Vec<_> = names.filter(|name| !COMMON_COLUMNS.contains(name)).collect();
        // People cut off the last columns.
        let fits = |layout: &[&str]| own.len() > 1 && own.iter().zip(layout).take(3).all(|(own, known)| own == known);
        let is_exact = |layout: &[&str]| own.starts_with(layout);
        let exact = LAYOUTS.iter().find(|(_, layout)| is_exact(layout));
        let known = exact.or_else(|| LAYOUTS.iter().find(|(_, layout)| fits(layout)));
        let kind = listed.or(known.map(|(kind, _)| *kind)).unwrap_or(UNKNOWN_KIND);
        Self {
            kind: kind.to_owned(),
            columns,
        }
    }

    /// Returns the table that kubectl prints for a kind, for rows without their header.
    pub fn of_kind(kind: &str, has_namespaces: bool) -> Self {
        let layout = LAYOUTS.iter().find(|(known, _)| *known == kind && kind != HELM_RELEASE);
        let first = &COMMON_COLUMNS[usize::from(!has_namespaces || kind == "Node")..2];
        let names = first.iter().chain(layout.into_iter().flat_map(|(_, names)| *names));
        Self {
            kind: kind.to_owned(),
            columns: names.map(|name| (0, (*name).to_owned())).collect(),
        }
    }

    /// Returns the table of a pod's row whose header and command were left out.
    pub fn of_row(row: &str) -> Option<Self> {
        let cells: Vec<_> = row.split_whitespace().take(5).collect();
        let position = cells.windows(4).position(|cells| {
            cells[0].starts_with(char::is_lowercase)
                && ratio(cells[1]).is_some()
                && cells[2].starts_with(char::is_uppercase)
                && cells[3].parse::<u32>().is_ok()
        })?;
        Some(Self::of_kind("Pod", position > 0))
    }

    /// Tells a row from the prose or the log that can follow a table.
    pub fn has_row(&self, line: &str) -> bool {
        let cells = self.split(line);
        let is_name = |name: &str| {
            let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "-./:".contains(c);
            name.contains(char::is_alphabetic) && !name.ends_with(':') && name.chars().all(is_allowed)
        };
        let cell = |name: &str| cells.get(self.columns.iter().position(|(_, column)| column == name)?);
        let has_gaps = line.trim().contains("  ") || line.contains(['\t', '|']);
        let has_state = cell("READY").is_some_and(|ready| ratio(ready).is_some());
        let has_form = has_gaps || has_state || line.split_whitespace().count() <= self.columns.len();
        cell("NAME").is_some_and(|name| is_name(name))
            && cells.len() > 1
            && has_form
            && (self.kind != "Pod" || has_state || cell("READY").is_none())
    }

    /// Reads a row. `namespace` applies to a table without that column, and `kind_of` converts the
    /// type in a name such as `deployment.apps/cart`.
    pub fn row(&self, line: &str, namespace: &str, kind_of: fn(&str) -> String) -> Option<Row> {
        let names = self.columns.iter().map(|(_, name)| name.clone());
        let mut row = Row {
            resource: ResourceRef::default(),
            cells: names.zip(self.split(line)).collect(),
        };
        let namespace = row.cell("NAMESPACE").unwrap_or(namespace);
        let name = row.cell("NAME")?;
        let resource = match name.split_once('/') {
            // The column NAMESPACE of Argo CD has the destination.
            Some((namespace, name)) if row.cell("PROJECT").is_some() => ResourceRef::new(&self.kind, namespace, name),
            Some((type_, name)) => ResourceRef::new(&kind_of(type_.split('.').next()?), namespace, name),
            None if self.kind == "Node" => ResourceRef::new("Node", "", name),
            None => ResourceRef::new(&self.kind, namespace, name),
        };
        row.resource = resource;
        Some(row)
    }

    /// Returns the cells of a row. A cell can be empty or contain spaces.
    fn split(&self, line: &str) -> Vec<String> {
        let cells = cells(line);
        let column_of = |at: usize| self.columns.iter().position(|(start, _)| *start == at);
        if cells.len() > 1 && cells.len() < self.columns.len() && cells.iter().all(|(at, _)| column_of(*at).is_some()) {
            let text = |start: usize| cells.iter().find(|(at, _)| *at == start).map(|(_, text)| text.clone());
            return self
                .columns
                .iter()
                .map(|(start, _)| text(*start).unwrap_or_default())
                .collect();
        }
        if cells.len() >= self.columns.len().max(2) {
            return cells.into_iter().map(|(_, text)| text).collect();
        }
        // Web pages reduce each gap to one space. The restarts are `5 (2m ago)`.
        let mut words = Vec::<String>::new();
        for word in line.split_whitespace() {
            let is_rest = words.len() == self.columns.len() || word.starts_with('(') || word == "ago)";
            match words.last_mut() {
                Some(last) if is_rest => last.extend([" ", word]),
                _ => words.push(word.to_owned()),
            }
        }
        words
    }
}

impl Row {
    /// Returns the text in a column, unless it is empty.
    pub fn cell(&self, column: &str) -> Option<&str> {
        let (_, text) = self.cells.iter().find(|(name, _)| name == column)?;
        (!text.is_empty()).then_some(text.as_str())
    }

    pub fn mask(&mut self, mask: impl Fn(&str) -> String) {
        for (_, text) in &mut self.cells {
            *text = mask(text);
        }
    }
}

/// Parses `1/3`.
pub(super) fn ratio(text: &str) -> Option<(u32, u32)> {
    let (part, whole) = text.split_once('/')?;
    part.parse().ok().zip(whole.parse().ok())
}

/// Removes the arrow with which k9s marks the sorted column, and the bars of Markdown.
fn column_name(word: &str) -> &str {
    word.trim_matches(['↑', '↓', '|'])
}

/// Cuts a line at each wide gap. Returns the texts, each with the number of characters before it.
fn cells(line: &str) -> Vec<(usize, String)> {
    if line.contains('\t') || line.starts_with('|') {
        let separator = if line.starts_with('|') { '|' } else { '\t' };
        let parts = line.trim().trim_matches('|').split(separator);
        return parts.map(|text| (0, text.trim().to_owned())).collect();
    }
    let (mut cells, mut position) = (Vec::new(), 0);
    for part in line.split("  ") {
        if !part.trim().is_empty() {
            cells.push((position + usize::from(part.starts_with(' ')), part.trim().to_owned()));
        }
        position += part.chars().count() + 2;
    }
    cells
}
