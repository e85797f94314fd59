//! Opens pull requests and issues through the REST APIs of GitHub, GitLab and Gitea.

mod api;
mod app;
mod archive;
mod changes;
mod files;
mod gitea;
mod github;
mod gitlab;
mod history;
mod issues;
mod pages;
mod trees;

pub use app::App;
pub use archive::MAX_ARCHIVE_BYTES;
pub(crate) use files::BlobIds;
pub use files::Original;
pub(crate) use history::LOG_LENGTH;
pub use issues::{Issues, NewIssue, RemoteIssue};
pub(crate) use pages::Page;

use crate::{
    Error,
    description::Description,
    refuse,
    registration::Registration,
    sources::{Checkout, Revision},
    url::RepositoryUrl,
};
use api::{Access, Api, Failure, encode};
use http::Method;
use opsdeck_api::phrase;
use opsdeck_outgoing::Client;
use secrecy::SecretString;
use serde_json::{Value, json};
use std::collections::BTreeMap;

const FILE_MODE: &str = "100644";
const LINK_MODE: &str = "120000";

/// The software of a Git server. Forgejo has the API of Gitea.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Kind {
    GitHub,
    GitLab,
    Gitea,
}

#[derive(Clone, Debug)]
pub enum Login {
    Token(SecretString),
    App(App),
}

/// A registered repository on its server.
#[derive(Debug)]
pub struct Repository {
    registration: Registration,
    default_branch: String,
    api: Api,
    login: Login,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct PullRequest {
    pub number: u64,
    /// The page for people.
    pub url: String,
    pub state: State,
    /// The commit that the merge has put on the branch. Without meaning in other states.
    pub merge_commit: Option<String>,
    pub merged_at: Option<jiff::Timestamp>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum State {
    Open,
    Merged,
    /// Closed without a merge.
    Closed,
}

/// The newest commit of a branch.
#[derive(Debug)]
struct Head {
    commit: String,
    /// GitHub builds the next commit from this tree.
    tree: String,
}

/// A file in a commit.
#[derive(Clone, Debug, Default)]
struct Entry {
    path: String,
    blob: String,
    mode: String,
}

/// A commit that starts a branch.
#[derive(Debug)]
struct Commit<'a> {
    base_branch: &'a str,
    parent: &'a Head,
    branch: &'a str,
    message: String,
    /// Each file with its new text, or with None to delete it. A new file has no blob.
    files: Vec<(Entry, Option<&'a str>)>,
}

// === impl Kind ===

impl Kind {
    const ALL: [Self; 3] = [Self::Gitea, Self::GitLab, Self::GitHub];

    pub(crate) fn from_name(name: &str) -> Option<Self> {
        match name.to_lowercase().as_str() {
            "github" => Some(Self::GitHub),
            "gitlab" => Some(Self::GitLab),
            "gitea" | "forgejo" => Some(Self::Gitea),
            _ => None,
        }
    }

    /// Returns the software of a public service.
    pub fn of(url: &RepositoryUrl) -> Option<Self> {
        match url.origin.strip_prefix("https://")? {
            "gitlab.com" => Some(Self::GitLab),
            "codeberg.org" | "gitea.com" => Some(Self::Gitea),
            _ => github::cloud_api(url).map(|_| Self::GitHub),
        }
    }

    /// Returns the URL of a repository in the API.
    pub fn api_url(self, url: &RepositoryUrl) -> String {
        // Gitea can run below a path.
        let (prefix, name) = url.segments.split_at(url.segments.len().saturating_sub(2));
        let prefix: String = prefix.iter().map(|segment| format!("/{segment}")).collect();
        let (origin, name) = (&url.origin, name.join("/"));
        match (self, github::cloud_api(url)) {
            (Self::GitHub, Some(api)) => format!("{api}/repos/{name}"),
            (Self::GitHub, None) => format!("{origin}{prefix}/api/v3/repos/{name}"),
            (Self::GitLab, _) => format!("{origin}/api/v4/projects/{}", encode(&url.segments.join("/"))),
            (Self::Gitea, _) => format!("{origin}{prefix}/api/v1/repos/{name}"),
        }
    }
}

// === impl Repository ===

impl Repository {
    /// Checks that the token can read the repository.
    pub async fn connect(client: Client, registration: Registration, login: Login) -> Result<Self, Error> {
        let (api, repository) = Api::connect(client, &registration, &login, Access::Read).await?;
        Ok(Self {
            registration,
            default_branch: repository["default_branch"].as_str().unwrap_or_default().to_owned(),
            api,
            login,
        })
    }

    pub fn registration(&self) -> &Registration {
        &self.registration
    }

    /// Selects the default branch, unless another one is registered.
    pub fn or_default_branch(mut self) -> Self {
        if self.registration.branch.is_empty() {
            self.registration.branch.clone_from(&self.default_branch);
        }
        self
    }

    /// Directs pull requests to the branch of an owner, unless only another one is registered.
    pub fn following(mut self, checkout: &Checkout) -> Result<Self, Error> {
        let branch = match &checkout.revision {
            Revision::DefaultBranch => &self.default_branch,
            Revision::Branch(name) => name,
            Revision::Pinned(_) => return Ok(self),
        };
        let (owner, allowed) = (&checkout.named_by, &self.registration.branch);
        if !allowed.is_empty() && allowed != branch {
            let setting = self.registration.setting("branch");
            return refuse(phrase!(
                "{owner} follows {branch}, but {setting} allows only {allowed}."
            ));
        }
        self.registration.branch.clone_from(branch);
        Ok(self)
    }

    /// Opens a pull request with the fix from a new branch. A repeated call with the same `branch`
    /// continues where the first one stopped, and returns the same pull request.
    pub async fn propose(
        &self,
        parent: &str,
        files: &BTreeMap<String, Option<String>>,
        branch: &str,
        description: &Description,
    ) -> Result<PullRequest, Error> {
        let api = self.api.for_writing(&self.login).await?;
        if let Some(existing) = self.find(branch).await? {
            return Ok(existing);
        }
        if self.head(branch).await?.is_none()
            && let Err(error) = self.commit(&api, parent, files, branch, description).await
            // A concurrent call can have created the branch, or the response was lost.
            && !matches!(self.head(branch).await, Ok(Some(_)))
        {
            return Err(error);
        }
        let (base, title, body) = (&self.registration.branch, description.title(), description.markdown());
        let opened = match self.api.kind {
            Kind::GitHub | Kind::Gitea => github::open(&api, base, branch, &title, &body).await,
            Kind::GitLab => gitlab::open(&api, base, branch, &title, &body).await,
        };
        match opened {
            Ok(opened) => self.parse(&opened),
            Err(failure) if failure.is_conflict() => self.find(branch).await?.ok_or(failure.into()),
            Err(failure) => Err(failure.into()),
        }
    }

    /// Returns None for a deleted pull request.
    pub async fn pull_request(&self, number: u64) -> Result<Option<PullRequest>, Error> {
        let found = self.api.get_if_exists(&self.path_of(number)).await?;
        found.map(|found| self.parse(&found)).transpose()
    }

    /// Comments on a pull request, and closes it. The branch stays, so a person can reopen it.
    pub async fn close(&self, number: u64, comment: &str) -> Result<(), Error> {
        let path = self.path_of(number);
        let (method, change) = match self.api.kind {
            Kind::GitHub | Kind::Gitea => (Method::PATCH, json!({"state": "closed"})),
            Kind::GitLab => (Method::PUT, json!({"state_event": "close"})),
        };
        let (comments, body) = match self.api.kind {
            Kind::GitHub => (format!("/issues/{number}/comments"), json!({"body": comment})),
            Kind::GitLab => (format!("{path}/notes"), json!({"body": comment})),
            // A plain comment would need the further scope write:issue.
            Kind::Gitea => (format!("{path}/reviews"), json!({"event": "COMMENT", "body": comment})),
        };
        let api = self.api.for_writing(&self.login).await?;
        api.send(method, &path, change.to_string().into()).await?;
        // The comment comes last, so that a further attempt does not repeat it.
        api.post(&comments, body).await?;
        Ok(())
    }

    fn path_of(&self, number: u64) -> String {
        match self.api.kind {
            Kind::GitHub | Kind::Gitea => format!("/pulls/{number}"),
            Kind::GitLab => format!("/merge_requests/{number}"),
        }
    }

    /// Returns the pull request from a branch, in any state.
    pub async fn find(&self, branch: &str) -> Result<Option<PullRequest>, Error> {
        let base = &self.registration.branch;
        let found = match self.api.kind {
            Kind::GitHub => github::find(&self.api, &self.registration.url, branch).await,
            Kind::GitLab => gitlab::find(&self.api, branch).await,
            Kind::Gitea => gitea::find(&self.api, base, branch).await,
        };
        found?.map(|found| self.parse(&found)).transpose()
    }

    fn parse(&self, json: &Value) -> Result<PullRequest, Error> {
        let parsed = match self.api.kind {
            Kind::GitHub | Kind::Gitea => github::parse(json),
            Kind::GitLab => gitlab::parse(json),
        };
        let parsed = parsed.filter(|found| is_link(&found.url));
        parsed.ok_or_else(|| self.api.unexpected_response().into())
    }

    async fn head(&self, branch: &str) -> Result<Option<Head>, Failure> {
        let path = match self.api.kind {
            Kind::GitHub | Kind::Gitea => format!("/branches/{}", api::encode_path(branch)),
            Kind::GitLab => format!("/repository/branches/{}", encode(branch)),
        };
        let (commit, tree) = match self.api.kind {
            Kind::GitHub => ("/commit/sha", "/commit/commit/tree/sha"),
            Kind::GitLab | Kind::Gitea => ("/commit/id", "/commit/id"),
        };
        let Some(branch) = self.api.get_if_exists(&path).await? else {
            return Ok(None);
        };
        Ok(Some(Head {
            commit: self.api.string(&branch, commit)?,
            tree: self.api.string(&branch, tree)?,
        }))
    }

    /// Returns the newest commit of the branch that pull requests go to.
    pub async fn base_commit(&self) -> Result<String, Error> {
        Ok(self.base().await?.commit)
    }

    /// Returns None if the branch does not exist.
    pub async fn commit_of_branch(&self, branch: &str) -> Result<Option<String>, Error> {
        Ok(self.head(branch).await?.map(|head| head.commit))
    }

    async fn base(&self) -> Result<Head, Error> {
        let Registration { url, branch, .. } = &self.registration;
        let missing = phrase!(
            "{url} has no branch {branch}. Correct {}.",
            self.registration.setting("branch")
        );
        self.head(branch).await?.ok_or(Error::Refused(missing))
    }

    async fn commit(
        &self,
        api: &Api,
        read_at: &str,
        texts: &BTreeMap<String, Option<String>>,
        branch: &str,
        description: &Description,
    ) -> Result<(), Error> {
        let (parent, mut files) = (self.base().await?, Vec::new());
        for (path, text) in texts {
            let directory = path.rsplit_once('/').map_or("", |(directory, _)| directory);
            let find = |entries: Vec<Entry>| {
                let new = Entry {
                    path: path.clone(),
                    blob: String::new(),
                    mode: FILE_MODE.into(),
                };
                entries.into_iter().find(|entry| entry.path == *path).unwrap_or(new)
            };
            let entry = find(self.entries(&parent.commit, directory).await?);
            if parent.commit != read_at && find(self.entries(read_at, directory).await?).blob != entry.blob {
                return Err(Error::Unavailable(phrase!("{path} has just changed. Try again.")));
            }
            files.push((entry, text.as_deref()));
        }
        let commit = Commit {
            base_branch: &self.registration.branch,
            parent: &parent,
            branch,
            message: description.title(),
            files,
        };
        Ok(match self.api.kind {
            Kind::GitHub => github::commit(api, &commit).await,
            Kind::GitLab => gitlab::commit(api, &commit).await,
            Kind::Gitea => gitea::commit(api, &commit).await,
        }?)
    }
}

/// The dashboard shows the URLs of the server as links.
fn is_link(url: &str) -> bool {
    url.starts_with("https://") || url.starts_with("http://")
}

/// Returns the operation on a file, as GitLab and Gitea name it.
fn operation(entry: &Entry, text: Option<&str>) -> &'static str {
    match text {
        None => "delete",
        Some(_) if entry.blob.is_empty() => "create",
        Some(_) => "update",
    }
}
