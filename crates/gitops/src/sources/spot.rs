//! Nodes of YAML that know where they are written.

use crate::{
    differences::key,
    edit::yaml::{self, Content, Node},
};
use opsdeck_remediation::PathSegment;
use serde_saphyr::granit_parser::ScalarStyle;
use std::rc::Rc;

static MISSING: Node = Node {
    content: Content::Scalar(String::new(), ScalarStyle::plain()),
    range: 0..0,
    line: 1,
    is_flow: false,
    is_shared: false,
};

/// A path in a YAML document. A missing node reads as null.
#[derive(Clone, Debug)]
pub(crate) struct Spot {
    pub origin: Origin,
    /// The position of the document in its text.
    pub document: usize,
    pub path: Vec<PathSegment>,
    documents: Rc<[Node]>,
}

#[derive(Clone, Debug)]
pub(crate) enum Origin {
    File(Rc<str>),
    /// The owner at this level, as the cluster has it.
    Owner(usize),
    /// A string in another document, such as an inline patch.
    Text(Rc<Spot>),
}

impl Spot {
    /// Returns the roots of the documents, at least one, or None if the text is not YAML.
    pub(crate) fn parse(origin: &Origin, text: &str) -> Option<Vec<Self>> {
        let documents: Rc<[Node]> = yaml::parse(text)?.into();
        let root = |document| Self {
            origin: origin.clone(),
            document,
            path: Vec::new(),
            documents: documents.clone(),
        };
        Some((0..documents.len().max(1)).map(root).collect())
    }

    /// Parses the string at this spot as YAML.
    pub(crate) fn embedded(&self) -> Option<Vec<Self>> {
        Self::parse(&Origin::Text(Rc::new(self.clone())), self.text()?)
    }

    pub(crate) fn root(&self) -> &Node {
        self.documents.get(self.document).unwrap_or(&MISSING)
    }

    pub(crate) fn node(&self) -> &Node {
        self.root().at(&self.path).unwrap_or(&MISSING)
    }

    /// Returns whether the key is written, even with null.
    pub(crate) fn exists(&self) -> bool {
        self.root().at(&self.path).is_some()
    }

    pub(crate) fn is_set(&self) -> bool {
        !self.node().is_null()
    }

    pub(crate) fn at(&self, path: &[PathSegment]) -> Self {
        let mut spot = self.clone();
        spot.path.extend_from_slice(path);
        spot
    }

    pub(crate) fn get(&self, name: &str) -> Self {
        self.at(&[key(name)])
    }

    /// Returns the items of the list `name`.
    pub(crate) fn list(&self, name: &str) -> Vec<Self> {
        self.get(name).items()
    }

    pub(crate) fn items(&self) -> Vec<Self> {
        let indexes = 0..self.node().items().len();
        indexes.map(|index| self.at(&[PathSegment::Index(index)])).collect()
    }

    /// Returns the scalar, unless it is empty or null.
    pub(crate) fn text(&self) -> Option<&str> {
        self.node().text().filter(|text| self.is_set() && !text.is_empty())
    }

    pub(crate) fn string(&self, name: &str) -> Option<&str> {
        self.node().string(name)
    }

    /// Returns the spot in the file or owner, which for embedded YAML is that of the string.
    pub(crate) fn outermost(&self) -> &Self {
        match &self.origin {
            Origin::Text(outer) => outer.outermost(),
            _ => self,
        }
    }

    pub(crate) fn file(&self) -> Option<&str> {
        match &self.outermost().origin {
            Origin::File(path) => Some(path),
            _ => None,
        }
    }

    /// Returns file and line, for messages.
    pub(crate) fn location(&self) -> String {
        let spot = self.outermost();
        let nearest = (0..=spot.path.len())
            .rev()
            .find_map(|end| spot.root().at(&spot.path[..end]));
        match spot.file() {
            Some(file) => format!("{file}:{}", nearest.unwrap_or(&MISSING).line),
            None => opsdeck_remediation::fields::text(&spot.path),
        }
    }
}
