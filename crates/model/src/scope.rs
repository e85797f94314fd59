//! Decides which actions a model may suggest for an incident.
//!
//! Anybody who can write a log line can steer a model. So the scope derives only from references
//! between objects, never from a text, and a parameter with free text is refused unless it is named
//! here.

mod suggestion;

use crate::{Facts, text};
use opsdeck_api::{Phrase, ResourceRef, finding::SuggestedFix, phrase};
use opsdeck_domain::{fixes::view::masked_actions, masking::MASK};
use opsdeck_remediation::actions::{self, ActionSpec, Param};
use opsdeck_resources::{Action, ActionType, StringMap};
use serde_json::{Map, Value, json};
use std::slice;

const MAX_OBJECTS: usize = 24;
const MAX_VALUE_BYTES: usize = 256;
/// The parameter with which a person confirms the loss of data.
const CONFIRMATION: &str = "confirm";
/// Parameters with free text that cannot name another object, or that are checked below.
const CHECKED_TEXTS: [&str; 5] = ["command", "container", "field", "schedule", "value"];
/// A value that a model invents could run other code, or send data elsewhere.
const ONLY_RESTORES: &str = "A model may only restore the value from before a change of the incident.";

/// The objects of an incident, and the earlier values of the fields of its target.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(crate) struct Scope {
    pub(crate) target: ResourceRef,
    /// The target, its pods, and the objects of its namespace whose change can explain the problem.
    objects: Vec<Object>,
    earlier: Vec<EarlierValue>,
    /// The fixes that a run can choose by name.
    prepared: Vec<SuggestedFix>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
struct Object {
    kind: String,
    name: String,
}

#[derive(Clone, Debug, Eq, PartialEq)]
struct EarlierValue {
    field: String,
    /// None if the field was not set.
    value: Option<String>,
}

// === impl Scope ===

impl Scope {
    pub(crate) fn of(facts: &Facts) -> Self {
        let target = &facts.resource;
        let is_local = |namespace: &str| !namespace.is_empty() && namespace == target.namespace;
        let changes = facts.diagnosis.changes.iter();
        let changes = changes.filter(|change| change.resource == *target || is_local(&change.resource.namespace));
        let changed = changes.clone().map(|change| Object::of(&change.resource));
        let pods = facts.diagnosis.pods.iter().filter(|pod| is_local(&pod.namespace));
        let pods = pods.map(|pod| Object::new("Pod", &pod.name));
        let mut objects = Vec::new();
        for object in [Object::of(target)].into_iter().chain(changed).chain(pods) {
            if text::is_name(&object.name) && !objects.contains(&object) && objects.len() < MAX_OBJECTS {
                objects.push(object);
            }
        }
        let is_usable = |text: &String| text.len() <= MAX_VALUE_BYTES && !text.contains(MASK);
        let earlier = changes
            .filter(|change| change.resource == *target && (change.from.is_some() || change.to.is_some()))
            .filter(|change| change.from.iter().chain([&change.field]).all(is_usable))
            .map(|change| EarlierValue {
                field: change.field.clone(),
                value: change.from.clone(),
            });
        Self {
            target: target.clone(),
            objects,
            earlier: earlier.take(MAX_OBJECTS).collect(),
            prepared: facts.prepared.iter().map(suggestion::of_choice).collect(),
        }
    }

    /// Returns the actions that the question lists.
    pub(crate) fn offered(&self) -> impl Iterator<Item = &'static ActionSpec> {
        actions::all().iter().filter(|spec| self.check_type(spec).is_ok())
    }

    /// Returns whether a model may set a parameter.
    pub(crate) fn allows(&self, param: &Param) -> bool {
        match param.subject {
            Some(kind) => self.objects.iter().any(|object| object.kind == kind),
            None if param.is_free_text() => CHECKED_TEXTS.contains(&param.name),
            None => param.name != CONFIRMATION,
        }
    }

    /// Returns the row of an action, or the reason why a model may not suggest the action.
    pub(crate) fn check(&self, action: &Action) -> Result<&'static ActionSpec, Phrase> {
        let spec = actions::find(&action.action).ok_or("There is no such action.")?;
        self.check_type(spec)?;
        for (name, value) in &action.params {
            let param = spec.params.iter().find(|param| param.name == name);
            self.check_param(param.ok_or_else(|| not_allowed(name))?, value)?;
        }
        if let Some(error) = spec.param_errors(&action.params).first() {
            return Err(error.phrase());
        }
        let is_missing = |param: &&Param| is_needed(spec, param) && !action.params.contains_key(param.name);
        if let Some(param) = spec.params.iter().find(is_missing) {
            return Err(phrase!("The parameter {} is missing.", param.name));
        }
        if masked_actions(slice::from_ref(action), &Default::default()) != slice::from_ref(action) {
            return Err("A parameter looks like a credential.".into());
        }
        match spec.action {
            ActionType::RevertField if !self.restores_field(&action.params) => Err(ONLY_RESTORES.into()),
            _ => Ok(spec),
        }
    }

    fn check_type(&self, spec: &ActionSpec) -> Result<(), &'static str> {
        if !spec.kinds.is_empty() && !spec.kinds.contains(&self.target.kind.as_str()) {
            return Err("It does not apply to this kind of object.");
        }
        let (needed, optional): (Vec<_>, Vec<_>) = spec.params.iter().partition(|param| is_needed(spec, param));
        let is_for_people = |param: &&Param| param.subject.is_none() && !self.allows(param);
        // Such an action needs keys and values of a ConfigMap or Secret, which a model never sees.
        let sets_content = spec.other_params == Some("");
        if spec.refusal.is_some()
            || sets_content
            || needed.iter().any(is_for_people)
            || (needed.is_empty() && !optional.is_empty() && optional.iter().all(is_for_people))
        {
            return Err("A model may not suggest this action.");
        }
        if !needed.iter().all(|param| self.allows(param)) {
            return Err("It changes an object that is not part of the incident.");
        }
        match spec.action {
            ActionType::RevertField if self.earlier.is_empty() => Err(ONLY_RESTORES),
            _ => Ok(()),
        }
    }

    fn check_param(&self, param: &Param, value: &str) -> Result<(), Phrase> {
        let is_schedule = |c: char| c.is_ascii_alphanumeric() || " */,-?@".contains(c);
        let is_valid = match (param.subject, param.name) {
            (Some(kind), _) if self.objects.contains(&Object::new(kind, value)) => true,
            (Some(kind), _) => return Err(phrase!("{kind} {value} is not part of the incident.")),
            _ if !self.allows(param) => return Err(not_allowed(param.name)),
            (_, "command") => actions::is_allowed_command(value),
            (_, "field" | "value") => true,
            (_, "schedule") => value.chars().all(is_schedule),
            _ => text::is_name(value.trim_end_matches('%')),
        };
        match is_valid && value.len() <= MAX_VALUE_BYTES {
            true => Ok(()),
            false => Err(phrase!("The value of {} is not allowed.", param.name)),
        }
    }

    /// Replaces an earlier value as the model has seen it, with masked addresses, by the real one.
    pub(crate) fn unmask(&self, params: &mut StringMap) {
        let of_field = self.earlier.iter().filter(|it| params.get("field") == Some(&it.field));
        let mut values = of_field.filter_map(|it| it.value.clone());
        if let Some(value) = values.find(|value| params.get("value") == Some(&text::private(value))) {
            params.insert("value".into(), value);
        }
    }

    fn restores_field(&self, params: &StringMap) -> bool {
        let mut earlier = self.earlier.iter();
        earlier.any(|it| params.get("field") == Some(&it.field) && params.get("value") == it.value.as_ref())
    }
}

/// Returns the schema of the parameters that a model may set in any action. It names each of them,
/// because Gemini leaves an object without properties empty.
pub(crate) fn params_schema() -> Value {
    let scope = Scope::default();
    let specs = actions::all().iter().filter(|spec| spec.refusal.is_none());
    let properties: Map<String, Value> = specs
        .flat_map(|spec| spec.params.iter())
        .filter(|param| param.subject.is_some() || scope.allows(param))
        .map(|param| (param.name.to_owned(), json!({"type": "string"})))
        .collect();
    json!({"type": "object", "properties": properties})
}

fn not_allowed(param: &str) -> Phrase {
    phrase!("A model may not set the parameter {param}.")
}

/// Without its subject, an action for any kind would change the object with the target's name.
pub(crate) fn is_needed(spec: &ActionSpec, param: &Param) -> bool {
    param.is_required || (param.subject.is_some() && spec.kinds.is_empty())
}

// === impl Object ===

impl Object {
    fn new(kind: &str, name: &str) -> Self {
        Self {
            kind: kind.into(),
            name: name.into(),
        }
    }

    fn of(resource: &ResourceRef) -> Self {
        Self::new(&resource.kind, &resource.name)
    }
}
