//! The commands `opsdeck keys create`, `opsdeck keys list` and `opsdeck keys revoke`.

use super::{ServerArgs, client::Client, warn};
use crate::cli::{keys::HolderArgs, print, terminal::visible};
use axum::BoxError;
use clap::Subcommand;
use http::Method;
use opsdeck_api::{
    Query, Role,
    access::KeyAccess,
    key::{KEYS_PATH, NewKey},
};
use serde_json::json;

const SHARED_VOTE: &str = "you and the keys that you create have one vote, so they cannot meet a quorum of two. A \
                           person who signs in, or a key from `opsdeck keys add`, has a vote of their own.";

#[derive(Debug, Subcommand)]
pub enum ServerKeysCommand {
    /// Create an API key through a server, and print it.
    #[command(after_help = "Example:\n  opsdeck keys create --name mira --team payments")]
    Create {
        #[command(flatten)]
        holder: HolderArgs,
        /// Give the key the grants that the people of this team have now, instead of --role.
        #[arg(long, group = "rights", conflicts_with = "namespaces")]
        team: Option<String>,
        /// Lifetime, such as 90d [default: unlimited, or that of your own key].
        #[arg(long, value_name = "DURATION")]
        expires_in: Option<String>,
        #[command(flatten)]
        server: ServerArgs,
    },
    /// List the API keys of a server.
    List(ServerArgs),
    /// Revoke an API key through a server, and end its sessions.
    Revoke {
        /// Name of the key.
        name: String,
        #[command(flatten)]
        server: ServerArgs,
    },
}

impl ServerKeysCommand {
    pub(super) async fn execute(&self) -> Result<bool, BoxError> {
        let (Self::Create { server, .. } | Self::List(server) | Self::Revoke { server, .. }) = self;
        let (client, _) = Client::connect(server).await?;
        let lines = match self {
            Self::Create {
                holder,
                team,
                expires_in,
                ..
            } => {
                let HolderArgs {
                    role,
                    name,
                    namespaces,
                    grant,
                } = holder;
                let mut body = json!({"name": name, "expiresIn": expires_in});
                match (role, team) {
                    (Some(role), _) => (body["role"], body["namespaces"]) = (json!(role), json!(namespaces)),
                    (None, Some(team)) => body["team"] = json!(team),
                    (None, None) => body["grants"] = json!(grant),
                }
                let new: NewKey = client.post(KEYS_PATH, &body).await?;
                if let Some((place, entry)) = new.managed_in.zip(new.entry) {
                    warn(&format!("the key works only after you add this entry to {place}:"));
                    entry.lines().for_each(|line| eprintln!("{}", visible(line)));
                }
                if new
                    .access
                    .role
                    .parse()
                    .is_ok_and(|role: Role| role.includes(Role::Operator))
                {
                    warn(SHARED_VOTE);
                }
                vec![new.key]
            }
            Self::List(_) => {
                let keys: Vec<KeyAccess> = client.list(KEYS_PATH, Query::default()).await?;
                let header = row(["NAME", "ROLE", "NAMESPACES", "EXPIRES", "CREATED BY"]);
                [header].into_iter().chain(keys.iter().flat_map(describe)).collect()
            }
            Self::Revoke { name, .. } => {
                client
                    .call(Method::DELETE, &KeyAccess::path(name), String::new())
                    .await?;
                vec![format!("Revoked {name}.")]
            }
        };
        let lines = lines.iter().map(|line| visible(line.trim_end()) + "\n");
        print(&String::from_iter(lines))?;
        Ok(false)
    }
}

/// Returns a row for each grant. Only the first has the name of the key.
fn describe(key: &KeyAccess) -> Vec<String> {
    let mut grants = key.grants.iter().map(|grant| (grant.role.as_str(), &grant.namespaces));
    let place = |patterns: &Option<Vec<String>>| patterns.as_ref().map_or("whole cluster".into(), |all| all.join(","));
    let (role, namespaces) = grants.next().unwrap_or((&key.role, &key.namespaces));
    let expiry = key.expires_at.as_deref().unwrap_or("never");
    let first = row([&key.name, role, &place(namespaces), expiry, &key.created_by.join(", ")]);
    let others = grants.map(|(role, namespaces)| row(["", role, &place(namespaces), "", ""]));
    [first].into_iter().chain(others).collect()
}

fn row([name, role, namespaces, expiry, creators]: [&str; 5]) -> String {
    format!("{name:20}  {role:9}  {namespaces:20}  {expiry:20}  {creators}")
}
