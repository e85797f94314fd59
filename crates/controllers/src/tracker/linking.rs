//! Finds the pull request behind a link that a person has pasted.

use super::{DESCRIBE_TIMEOUT, Tracker, too_slow};
use crate::remediation::access::{connect, general_credential};
use opsdeck_api::phrase;
use opsdeck_domain::postmortem::tracker::PullRequestLink;
use opsdeck_gitops::{Error, forge::Repository, url::RepositoryUrl};
use opsdeck_resources::Invalid;
use tokio::time::timeout;

impl Tracker {
    /// Returns the repository and the number in the address of a pull request.
    pub fn parse_link(page: &str) -> Result<(String, u64), Invalid> {
        let Some((repository, number)) = RepositoryUrl::of_pull_request(page) else {
            let message =
                phrase!("url must be the address of a pull request. Example: https://github.com/acme/web/pull/7");
            return Err(Invalid::new("url", message));
        };
        Ok((repository.to_string(), number))
    }

    /// Checks that a result of [`Self::parse_link`] exists, and that the namespace may use it.
    pub async fn find_pull_request(
        &self,
        (remote, number): (String, u64),
        namespace: &str,
        by: &str,
    ) -> Result<PullRequestLink, Error> {
        let find = async {
            let repository = self.code_repository(&remote, namespace).await?;
            let url = repository.registration().url.to_string();
            let Some(found) = repository.pull_request(number).await? else {
                return Err(Error::Refused(phrase!(
                    "{url} has no pull request {number}. Check the link."
                )));
            };
            Ok(PullRequestLink {
                repository: url,
                number,
                url: found.url,
                by: by.to_owned(),
            })
        };
        timeout(DESCRIBE_TIMEOUT, find).await.map_err(|_| too_slow())?
    }

    /// Connects to a repository that an issue rule or a grant of source code gives the namespace.
    pub(super) async fn code_repository(&self, remote: &str, namespace: &str) -> Result<Repository, Error> {
        let url = match (
            self.allowed(remote, namespace),
            self.source_code.find(namespace, remote),
        ) {
            (Ok((url, _)), _) => url,
            (_, Some(grant)) => grant.url.to_string(),
            (Err(_), None) => {
                return Err(Error::Refused(phrase!(
                    "The namespace {namespace} may not use the repository of the pull request. An admin can add it \
                     to the chart value gitops.issues or gitops.sourceCode."
                )));
            }
        };
        let (credential, registration) = general_credential(&self.secrets, &url, &*self.cluster).await?;
        connect(&credential, registration).await
    }
}
