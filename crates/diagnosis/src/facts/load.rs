//! Adds objects to a [`Cluster`] that are given as JSON.

use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_resources::built_in::InvalidField;
use serde::Deserialize;
use serde_json::Value;
use serde_path_to_error::Segment;

use super::{
    cluster::{BuiltInKind, Cluster, ObjectList, Visitor, visit_kinds},
    credentials::ConfigCredentials,
    dynamic::DynamicObject,
    trim::trim_config_metadata,
};

impl Cluster {
    /// Adds complete objects of one kind. An empty list tells that the cluster has none.
    ///
    /// An object without apiVersion is of a built-in kind. Returns false if there is no such kind.
    pub fn add(&mut self, kind: &str, objects: Vec<Value>) -> Result<bool, String> {
        let mut load = |object| self.load(kind, object, Fields::All);
        let result = if objects.is_empty() {
            load(None)
        } else {
            objects
                .iter()
                .try_fold(true, |all, object| Ok(load(Some(object))? && all))
        };
        result.map_err(|error| format!("{kind}: {error}"))
    }

    /// Adds an object like [`Cluster::add`], without the fields that no rule reads.
    pub fn add_trimmed(&mut self, kind: &str, object: &Value) -> Result<bool, InvalidField> {
        self.load(kind, Some(object), Fields::Trimmed)
    }

    fn load(&mut self, kind: &str, object: Option<&Value>, fields: Fields) -> Result<bool, InvalidField> {
        let api_version = object.and_then(|object| object["apiVersion"].as_str());
        let mut loader = BuiltInLoader {
            cluster: self,
            kind,
            api_version,
            object,
            fields,
            result: None,
        };
        visit_kinds(&mut loader);
        match (loader.result, kind, api_version, object) {
            (Some(result), ..) => result?,
            (None, "Secret", None | Some("v1"), _) => add_metadata(&mut self.secrets, object)?,
            (None, "ConfigMap", None | Some("v1"), _) => {
                add_metadata(&mut self.config_maps, object)?;
                let read = |it: &Value| ConfigCredentials::new(it["metadata"]["namespace"].as_str(), &it["data"]);
                self.config_credentials.extend(object.and_then(read));
            }
            (None, _, Some(_), Some(object)) => {
                let mut object: DynamicObject = parse(object)?;
                kind.clone_into(&mut object.kind);
                if fields == Fields::Trimmed {
                    object.trim();
                }
                self.dynamic_objects.push(Arc::new(object));
            }
            _ => return Ok(false),
        }
        Ok(true)
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Fields {
    All,
    Trimmed,
}

fn parse<'a, T: Deserialize<'a>>(object: &'a Value) -> Result<T, InvalidField> {
    serde_path_to_error::deserialize(object).map_err(|error| {
        let segment = |segment: &Segment| match segment {
            Segment::Seq { index } => index.to_string(),
            other => other.to_string(),
        };
        InvalidField {
            path: error.path().iter().map(segment).collect(),
            message: error.inner().to_string(),
        }
    })
}

/// Adds a Secret or ConfigMap without its values.
fn add_metadata(list: &mut ObjectList<ObjectMeta>, object: Option<&Value>) -> Result<(), InvalidField> {
    #[derive(Deserialize)]
    struct Config {
        #[serde(default)]
        metadata: ObjectMeta,
    }
    let config: Option<Config> = object.map(parse).transpose()?;
    list.extend(config.map(|Config { mut metadata }| {
        trim_config_metadata(&mut metadata);
        Arc::new(metadata)
    }));
    Ok(())
}

/// Parses an object and adds it to the list of its kind.
struct BuiltInLoader<'a> {
    cluster: &'a mut Cluster,
    kind: &'a str,
    /// Other groups have kinds with the same names: Knative has a Service, and OpenShift a Node.
    api_version: Option<&'a str>,
    object: Option<&'a Value>,
    fields: Fields,
    /// Set by the matching kind.
    result: Option<Result<(), InvalidField>>,
}

impl Visitor for BuiltInLoader<'_> {
    fn visit<K: BuiltInKind>(&mut self) {
        if K::KIND != self.kind || self.api_version.is_some_and(|version| version != K::API_VERSION) {
            return;
        }
        let parsed = self.object.map(K::from_value).transpose();
        self.result = Some(parsed.map(|mut object| {
            if let (Some(object), Fields::Trimmed) = (&mut object, self.fields) {
                object.trim();
            }
            K::list_mut(self.cluster).extend(object.map(Arc::new));
        }));
    }
}
