//! The people behind the users of Slack, with their roles.

use super::namespaces::NamespacesField;
use crate::state::App;
use opsdeck_api::{
    Role,
    access::{Grant, Grants, Person},
};
use opsdeck_domain::access::principal::person_id;
use serde::Deserialize;
use std::{collections::BTreeMap, path::Path};

const FILE: &str = "users.yaml";
const EXAMPLE: &str = "an entry looks like `- {id: U0123, workspace: T0123, name: mira, role: operator}`";
const NO_SUBJECT: &str = "single sign-on requires subject; the person finds it at /api/v1/whoami";

/// By workspace and id. Names and addresses in Slack prove nothing, because users choose them.
#[derive(Debug)]
pub struct SlackUsers(BTreeMap<(String, String), SlackUser>);

#[derive(Debug)]
pub(crate) struct SlackUser {
    /// Shares one vote with the API keys and the signed-in person of this name.
    pub name: String,
    /// The person at the provider, with whom the user shares one vote under any name.
    pub person_id: Option<String>,
    pub grants: Grants,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    id: String,
    workspace: String,
    name: String,
    subject: Option<String>,
    role: String,
    #[serde(default)]
    namespaces: NamespacesField,
}

impl SlackUsers {
    /// Reads the present list of a server, which is empty without a Slack app.
    pub(crate) fn of(app: &App) -> Result<Self, String> {
        let Some(slack) = &app.notifications.slack_app else {
            return Ok(Self(BTreeMap::new()));
        };
        let sign_on = app.access.single_sign_on.as_ref();
        Self::read(
            &slack.directory,
            sign_on.map(|it| it.provider.settings().issuer.as_str()),
        )
    }

    /// Reads the list in the directory of the Slack app. `issuer` is that of single sign-on.
    pub fn read(directory: &Path, issuer: Option<&str>) -> Result<Self, String> {
        let path = directory.join(FILE);
        let yaml = opsdeck_settings::read_text(&path).map_err(|error| error.to_string());
        (yaml.and_then(|yaml| opsdeck_settings::blanks::parse(&yaml, |yaml| Self::parse(yaml, issuer))))
            .map_err(|error| format!("cannot read {}: {error}", path.display()))
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &SlackUser> {
        self.0.values()
    }

    pub(crate) fn get(&self, workspace: &str, id: &str) -> Option<&SlackUser> {
        self.0.get(&(workspace.to_owned(), id.to_owned()))
    }

    fn parse(yaml: &str, issuer: Option<&str>) -> Result<Self, String> {
        let entries: Option<Vec<Entry>> =
            serde_saphyr::from_str(yaml).map_err(|error| format!("{}; {EXAMPLE}", error.without_snippet()))?;
        let mut users = Self(BTreeMap::new());
        for (number, entry) in (1..).zip(entries.unwrap_or_default()) {
            users
                .add(entry, issuer)
                .map_err(|error| format!("entry {number}: {error}"))?;
        }
        Ok(users)
    }

    fn add(&mut self, entry: Entry, issuer: Option<&str>) -> Result<(), String> {
        let is_id = |id: &str| !id.is_empty() && id.chars().all(|c| c.is_ascii_uppercase() || c.is_ascii_digit());
        let name = entry.name.trim();
        if !is_id(&entry.id) || !is_id(&entry.workspace) || name.is_empty() {
            return Err(format!("invalid id, workspace or name; {EXAMPLE}"));
        }
        let Ok(role @ (Role::Viewer | Role::Commenter | Role::Operator | Role::Admin)) = entry.role.parse::<Role>()
        else {
            return Err("the role is not viewer, commenter, operator or admin".into());
        };
        let namespaces = entry.namespaces.into_patterns().map_err(|error| error.to_string())?;
        let person_id = match (issuer, entry.subject.as_deref().map(str::trim)) {
            (None, _) => None,
            (Some(_), None | Some("")) => return Err(NO_SUBJECT.into()),
            (Some(issuer), Some(subject)) => Some(person_id(&Person {
                issuer: issuer.into(),
                subject: subject.into(),
            })),
        };
        let user = self.0.entry((entry.workspace, entry.id)).or_insert_with(|| SlackUser {
            name: name.to_owned(),
            person_id: person_id.clone(),
            grants: Grants(Vec::new()),
        });
        if user.name != name || user.person_id != person_id {
            return Err("an earlier entry gives this user another name or subject".into());
        }
        user.grants.0.push(Grant { role, namespaces });
        Ok(())
    }
}
