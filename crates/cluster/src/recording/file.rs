//! Reads the objects and logs of one file.

use super::{
    collector::Collector,
    layout::{self, LogFile},
    object::{Damage, Identity, Object},
    split::{self, Fragment, Part, Syntax},
    warnings::Warnings,
};
use serde_json::Value;
use std::{collections::BTreeSet, io::Read, path::Path};

pub(super) struct FileReader<'a> {
    path: &'a Path,
    collector: &'a mut Collector,
    warnings: &'a mut Warnings,
    list: List,
    /// True if a part was read, or was reported as damaged.
    has_parts: bool,
}

/// The list whose items are being read.
#[derive(Default)]
struct List {
    /// The kind of the items of a typed list, such as `PodList`. These items can omit their type.
    kind: Option<String>,
    api_version: Option<String>,
    /// Items that wait for the kind of the list, with their line. With sorted keys it comes last.
    untyped: Vec<(usize, String)>,
    last_kind: Option<String>,
    namespaces: BTreeSet<String>,
    has_items: bool,
    /// False for a bare array, which can also be a list in the text around a pasted dump.
    has_head: bool,
}

impl List {
    fn set_type(&mut self, head: &Identity) {
        self.has_head = !head.is_empty();
        let kind = head.kind.as_deref().and_then(|kind| kind.strip_suffix("List"));
        if let Some(kind) = kind.filter(|kind| !kind.is_empty()) {
            self.kind = Some(kind.to_owned());
            self.api_version.clone_from(&head.api_version);
        }
    }
}

impl<'a> FileReader<'a> {
    pub(super) fn new(path: &'a Path, collector: &'a mut Collector, warnings: &'a mut Warnings) -> Self {
        Self {
            path,
            collector,
            warnings,
            list: List::default(),
            has_parts: false,
        }
    }

    /// Reads a file. Returns false if it has text, but neither JSON nor YAML.
    pub(super) fn read(&mut self, input: &mut dyn Read) -> bool {
        let result = split::split(input, &mut |part| self.add_part(part));
        match result {
            Ok(has_text) => self.has_parts || !has_text,
            Err(error) => {
                self.skip_rest(&error.to_string(), None);
                true
            }
        }
    }

    /// Reads a file of a folder or archive, whose name promises JSON or YAML.
    pub(super) fn read_member(&mut self, input: &mut dyn Read) {
        if !self.read(input) {
            self.skip_rest("it is neither JSON nor YAML", None);
        }
    }

    fn add_part(&mut self, part: Part<'_>) {
        match part {
            Part::Document(fragment) => self.add_document(fragment),
            Part::ListStart(head) => {
                self.list = List::default();
                self.list.set_type(&Object::identify(head));
            }
            Part::Item(fragment) => {
                self.list.has_items = true;
                if let Some(object) = self.parse(fragment) {
                    self.add_item(object, fragment.line);
                }
            }
            Part::ListEnd(head) => self.end_list(&Object::identify(head)),
            Part::Truncated(fragment) => self.add_truncated(fragment),
            Part::IgnoredLine(line) => {
                let message = format!("line {line}: ignored, because it is not YAML");
                self.warnings.add_repair(self.path, &message);
            }
            Part::Log(container, lines) => {
                self.has_parts = true;
                let is_previous = false;
                self.collector.add_log(LogFile { container, is_previous }, lines);
            }
        }
    }

    fn parse<'t>(&mut self, fragment: Fragment<'t>) -> Option<Object<'t>> {
        let is_expected = self.list.has_head || self.list.last_kind.is_some();
        match Object::parse(fragment) {
            Ok(object) => {
                self.has_parts = true;
                Some(object)
            }
            // The text around a pasted dump can look like YAML.
            Err(damage) if fragment.syntax == Syntax::Yaml && damage.identity.is_empty() && !is_expected => None,
            Err(damage) => {
                self.skip_object(&damage, fragment.line);
                None
            }
        }
    }

    fn add_document(&mut self, fragment: Fragment<'_>) {
        let Some(object) = self.parse(fragment) else { return };
        if object.outline.internal_items.is_some() && object.identity.kind.is_none() {
            let reason = "it has the internal field names of an old kubectl, such as `Items`. Dump the cluster \
                          with a current kubectl, or use `kubectl get -o yaml`";
            self.skip_rest(reason, None);
        } else if object.is_list() {
            self.add_whole_list(object, fragment.line);
        } else {
            self.add_object(object, fragment.line);
        }
    }

    /// Adds a list that is empty or was not split, such as `items: [{…}]` in YAML, or a list within
    /// the array of `jq --slurp`.
    fn add_whole_list(&mut self, object: Object<'_>, line: usize) {
        let head = object.identity.clone();
        let outer = std::mem::take(&mut self.list);
        if let Some(Value::Array(items)) = object.into_value().get_mut("items").map(Value::take) {
            for item in items.iter().map(Value::to_string) {
                self.add_part(Part::Item(Fragment::json(&item, line)));
            }
        }
        self.end_list(&head);
        self.list = outer;
    }

    fn add_item(&mut self, object: Object<'_>, line: usize) {
        let has_kind = object.identity.kind.is_some() || self.default_kind().is_some();
        if object.is_list() {
            self.add_whole_list(object, line);
        } else if has_kind {
            self.add_object(object, line);
        } else if object.identity.name.is_some() {
            self.list.untyped.push((line, object.into_json()));
        }
    }

    /// Returns the kind of items that do not name it.
    fn default_kind(&self) -> Option<&str> {
        self.list.kind.as_deref().or_else(|| layout::kind_of_file(self.path))
    }

    fn add_object(&mut self, mut object: Object<'_>, line: usize) {
        let identity = &mut object.identity;
        if identity.kind.is_none() && identity.name.is_some() {
            identity.kind = self.default_kind().map(str::to_owned);
        }
        if identity.api_version.is_none() {
            identity.api_version.clone_from(&self.list.api_version);
        }
        let identity = identity.clone();
        // Other files of a bundle can have a name, too, but no apiVersion.
        if identity.kind.is_none() && identity.name.is_some() && identity.api_version.is_some() {
            let reason = "it has no kind".to_owned();
            return self.skip_object(&Damage { identity, reason }, line);
        }
        match self.collector.add(object) {
            Ok(ignored) if ignored.is_empty() => {}
            Ok(ignored) => {
                let message = format!(
                    "line {line}: ignored invalid fields of {identity}: {}",
                    ignored.join(", ")
                );
                self.warnings.add_repair(self.path, &message);
            }
            Err(reason) => {
                let identity = identity.clone();
                self.skip_object(&Damage { identity, reason }, line);
            }
        }
        self.collector.coverage.add_object(&identity);
        self.list.last_kind = identity.kind;
        self.list.namespaces.extend(identity.namespace);
    }

    fn end_list(&mut self, head: &Identity) {
        self.has_parts |= !self.list.has_items;
        self.list.set_type(head);
        let untyped = std::mem::take(&mut self.list.untyped);
        match (self.default_kind().map(str::to_owned), untyped.first()) {
            (Some(kind), _) if !self.list.has_items => {
                let namespace = layout::namespace_of_file(self.path);
                let api_version = self.list.api_version.as_deref();
                self.collector.add_empty_list(&kind, api_version, namespace);
            }
            (Some(_), _) => {
                for (line, json) in &untyped {
                    self.add_part(Part::Item(Fragment::json(json, *line)));
                }
            }
            (None, Some((line, _))) => {
                let message = format!("line {line}: skipped objects without a kind: {}", untyped.len());
                self.warnings.add_damage(self.path, &message);
            }
            (None, None) => {}
        }
        // Collectors write typed lists for whole namespaces. A plain `List` can be any selection.
        if let Some(kind) = &self.list.kind {
            for namespace in &self.list.namespaces {
                self.collector.coverage.add_complete_list(kind, Some(namespace));
            }
        }
        self.list = List::default();
    }

    fn add_truncated(&mut self, fragment: Fragment<'_>) {
        let identity = Object::identify(fragment);
        let message = match identity.name {
            Some(_) => format!("line {}: the text ends in the middle of {identity}", fragment.line),
            None => format!("line {}: the text is incomplete", fragment.line),
        };
        let last_kind = self.list.last_kind.take();
        self.skip_rest(&message, identity.kind.or(last_kind));
        self.list = List::default();
    }

    fn skip_object(&mut self, Damage { identity, reason }: &Damage, line: usize) {
        self.has_parts = true;
        let message = format!("line {line}: skipped {identity}: {reason}");
        self.warnings.add_damage(self.path, &message);
        let kind = identity.kind.as_deref().or(self.default_kind()).map(str::to_owned);
        let namespace = identity.namespace.as_deref().or(layout::namespace_of_file(self.path));
        self.collector.coverage.add_gap(kind.as_deref(), namespace);
    }

    /// Notes that any number of objects is lost.
    fn skip_rest(&mut self, message: &str, kind: Option<String>) {
        self.has_parts = true;
        self.warnings.add_damage(self.path, message);
        let kind = kind.or_else(|| self.default_kind().map(str::to_owned));
        let namespace = layout::namespace_of_file(self.path);
        self.collector.coverage.add_gap(kind.as_deref(), namespace);
    }
}
