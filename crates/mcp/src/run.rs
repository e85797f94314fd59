//! The reading tools, as the model of an investigation gets them: bound to one incident.

mod parts;
pub(crate) mod records;
mod surroundings;

pub use surroundings::Surroundings;

use crate::{Backend, client::Client, tools::reading};
use serde_json::{Value, json};

/// The run supplies these arguments.
const BOUND: [&str; 2] = ["namespace", "problem"];
/// The prompt of a run lists the actions that a model may use, and a model opens no page.
/// An earlier finding is no evidence, but a quote of it would count as verified. The history has the
/// names and the comments of people, which the provider of the model does not get.
const ONLY_FOR_AGENTS: [&str; 4] = ["availableActions", "url", "modelFinding", "history"];
/// The tools whose member `lines` is a log.
const LOG_TOOLS: [&str; 2] = ["read_logs", "search_logs"];

#[derive(Debug)]
pub struct Definition {
    pub name: String,
    pub description: String,
    /// A JSON schema.
    pub parameters: Value,
}

pub fn definitions() -> impl Iterator<Item = Definition> {
    reading().map(|entry| {
        let tool = (entry.describe)();
        let schema = json!(*tool.input_schema);
        let mut properties = schema["properties"].as_object().cloned().unwrap_or_default();
        properties.remove("namespace");
        properties.insert("part".into(), json!({"type": "integer"}));
        if let Some(problem) = properties.get_mut("problem") {
            problem["description"] = "Leave it out for the problem that you investigate.".into();
        }
        let mut required = schema["required"].as_array().cloned().unwrap_or_default();
        required.retain(|name| BOUND.iter().all(|bound| name != bound));
        Definition {
            name: entry.name.into(),
            description: tool.description.unwrap_or_default().into(),
            parameters: json!({"type": "object", "properties": properties, "required": required}),
        }
    })
}

/// Returns a part of a tool's answer as JSON text. `backend` must be limited to the namespace.
pub async fn call(
    backend: &dyn Backend,
    [namespace, incident]: [&str; 2],
    tool: &str,
    arguments: &Value,
) -> Result<String, String> {
    let entry = reading().find(|entry| entry.name == tool);
    let entry = entry.ok_or("There is no such tool.")?;
    // `opsdeck_model` stores this member instead of arguments that it cannot read.
    if let Some(reason) = arguments["invalid"].as_str() {
        return Err(format!("The arguments are {reason}."));
    }
    let schema = json!(*(entry.describe)().input_schema);
    let mut arguments = arguments.as_object().cloned().unwrap_or_default();
    arguments.retain(|_, value| !value.is_null() && *value != "");
    let part = arguments
        .remove("part")
        .map_or(Ok(1), |part| part.to_string().trim_matches('"').parse());
    let part: usize = part.map_err(|_| "`part` must be a number from 1.")?;
    // The API would respond with an empty list, which looks like a healthy namespace.
    if arguments.get("namespace").is_some_and(|given| given != namespace) {
        return Err(format!("This run reads only the namespace {namespace}."));
    }
    for (name, value) in BOUND.into_iter().zip([namespace, incident]) {
        if schema["properties"].get(name).is_some() {
            arguments.entry(name).or_insert_with(|| value.into());
        }
    }
    let result = (entry.call)(Client::new(backend), arguments).await?;
    let mut answer = result.structured_content.unwrap_or_default();
    remove_members_for_agents(&mut answer);
    parts::select(answer, part.max(1), LOG_TOOLS.contains(&tool)).map(|part| part.to_string())
}

fn remove_members_for_agents(answer: &mut Value) {
    if let Some(members) = answer.as_object_mut() {
        members.retain(|name, _| !ONLY_FOR_AGENTS.contains(&name.as_str()));
    }
    // Viewers see this answer, and remarks quote logs and other runs. The question has those that
    // matter.
    let fixes = answer.get_mut("fixes").and_then(Value::as_array_mut);
    for fix in fixes.into_iter().flatten().filter_map(Value::as_object_mut) {
        fix.remove("remarks");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn run_gets_no_remark_or_finding() {
        let fix = json!({"fix": "plan-1", "remarks": ["A log says: migrated"]});
        let mut answer = json!({"modelFinding": {"cause": "A guess."}, "fixes": [fix]});
        remove_members_for_agents(&mut answer);
        assert_eq!(answer, json!({"fixes": [{"fix": "plan-1"}]}));
    }
}
