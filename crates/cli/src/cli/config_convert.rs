//! The command `opsdeck config convert`.

mod translate;

use axum::BoxError;
use clap::Args;
use serde_json::{Map, Value};
use serde_saphyr::{DuplicateKeyPolicy, UserMessageFormatter};
use std::{
    fs,
    io::{self, IsTerminal as _, Read as _},
    path::PathBuf,
};

/// The first lines of `helm get values`, which YAML reads as keys.
const HELM_HEADINGS: [&str; 2] = ["USER-SUPPLIED VALUES:", "COMPUTED VALUES:"];
const DEFAULTS: &str = "\
# The operator had these without a value. Set those that you need:
#   permissions.instances, instances.imageTag, instances.watchNamespaces: run Instances
#   instances.aiops, model.fromInstance: get alerts and analyses from an Instance
#   permissions.remediation: apply fixes
#   apiKeys.existingSecret: keep the API keys
#   chatcliRoles: keep the ClusterRoles chatcli-role-*
#   networkPolicy.metrics: allow a Prometheus outside of the namespace monitoring
";

#[derive(Debug, Args)]
pub struct ConvertArgs {
    /// Values of the operator's chart as YAML or JSON, or - for standard input.
    file: PathBuf,
}

pub fn run(args: &ConvertArgs) -> Result<(), BoxError> {
    let values = read(args).map_err(|error| format!("{}: {error}", args.file.display()))?;
    let translation = translate::translate(&values)?;
    let mut comments = String::new();
    for (heading, lines) in [
        ("Not converted", &translation.dropped),
        ("Converted, but check", &translation.changed),
        ("Empty, so Opsdeck's default applies", &translation.empty),
    ] {
        if !lines.is_empty() {
            comments += &format!("# {heading}:\n");
        }
        // A line break in a key would end the comment.
        let one_line = |line: &String| line.replace(|c: char| c.is_control() || c.is_whitespace(), " ");
        comments.extend(lines.iter().map(|line| format!("#   {}\n", one_line(line))));
    }
    let yaml = serde_saphyr::to_string(&translation.values)?;
    super::print(&format!("{comments}{DEFAULTS}{yaml}"))?;
    if !translation.dropped.is_empty() && !io::stdout().is_terminal() {
        let count = translation.dropped.len();
        eprintln!("Values without an equivalent: {count}. The comments in the output list them.");
    }
    Ok(())
}

fn read(args: &ConvertArgs) -> Result<Map<String, Value>, BoxError> {
    let mut bytes = Vec::new();
    if args.file.as_os_str() == "-" {
        io::stdin().read_to_end(&mut bytes)?;
    } else {
        bytes = fs::read(&args.file)?;
    }
    let text = opsdeck_settings::decode(bytes)?;
    // UTF-16 without a byte order mark can be valid UTF-8.
    if text.contains('\0') {
        return Err("unknown encoding. Save the file as UTF-8".into());
    }
    if text.trim().is_empty() {
        return Err("the file is empty. Check that `helm get values` has succeeded".into());
    }
    let text = (HELM_HEADINGS.iter().find_map(|heading| text.strip_prefix(heading))).unwrap_or(&text);
    // A snippet could show an API key, and the last of two equal keys would hide the first.
    let options = serde_saphyr::options! { with_snippet: false, duplicate_keys: DuplicateKeyPolicy::Error };
    let mut documents: Vec<Value> = serde_saphyr::from_multiple_with_options(text, options)
        .map_err(|error| error.render_with_formatter(&UserMessageFormatter))?;
    documents.retain(|document| !document.is_null());
    match documents.as_slice() {
        [] => Ok(Map::new()),
        [Value::Object(values)] if !values.contains_key("apiVersion") => Ok(values.clone()),
        _ => Err("expected one map of values, as `helm get values RELEASE` prints it".into()),
    }
}
