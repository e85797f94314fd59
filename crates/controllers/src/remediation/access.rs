//! Connects to the repositories that an admin has allowed for an object.
//!
//! If SourceRepositories match the object, only they count. Otherwise the Secrets of
//! `--git-secrets` do, except those that a SourceRepository has limited to other objects.

pub(crate) mod check;

use opsdeck_api::phrase;
use opsdeck_cluster::executor::{ExecutorError, FixCluster};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_gitops::{
    Error,
    credential::{self, Credential},
    forge::Repository,
    registration::{self, Registration},
    sources::{Checkout, Sources},
};
use opsdeck_outgoing::Client;
use opsdeck_remediation::ObjectRef;
use opsdeck_resources::SourceRepository;
use opsdeck_store::{catalog::Snapshot, source::kubernetes::operator_namespace};

#[derive(Clone, Copy)]
pub(super) struct Access<'a> {
    pub target: &'a ResourceRef,
    pub secrets: &'a [String],
    pub snapshot: &'a Snapshot,
}

/// Returns whether an admin has given Opsdeck access to any Git server.
pub(super) fn has_credentials(secrets: &[String], snapshot: &Snapshot) -> bool {
    !secrets.is_empty() || own_repositories(snapshot).next().is_some()
}

impl Access<'_> {
    /// Fails if no credential can cover the object, whatever its sources are.
    pub(super) fn check(self) -> Result<(), Error> {
        match self.registrations()?.is_empty() && self.general_secrets().is_empty() {
            true => self.registration().map(drop),
            false => Ok(()),
        }
    }

    /// Connects in the name of an owner, or else of its parent. Returns the checkout to read.
    pub(super) async fn open_sources(
        self,
        sources: &Sources,
        checkout: &Checkout,
        cluster: &dyn FixCluster,
    ) -> Result<(Repository, Checkout), Error> {
        let (repository, checkout) = match (self.open(checkout, cluster).await, sources.through_parent(checkout)) {
            (Err(Error::Refused(_)), Some(other)) => (self.open(&other, cluster).await?, other),
            (opened, _) => (opened?, checkout.clone()),
        };
        let checkout = checkout.with_dry_commits(&repository).await?;
        Ok((repository, checkout))
    }

    /// Connects to the repository and branch that an owner reads.
    async fn open(self, checkout: &Checkout, cluster: &dyn FixCluster) -> Result<Repository, Error> {
        let (credential, registration) = self.find(&checkout.url, cluster).await?;
        let repository = connect(&credential, credential.grant(registration, checkout)?).await?;
        repository.following(checkout)
    }

    /// Connects to the repository of a pull request. Its record is signed, so no tenant chose
    /// `url`.
    pub(super) async fn reopen(self, url: &str, cluster: &dyn FixCluster) -> Result<Repository, Error> {
        let (credential, registration) = self.find(url, cluster).await?;
        connect(&credential, registration).await
    }

    /// Connects to the SourceRepository of an object whose sources are not known.
    pub(super) async fn open_registered(self, cluster: &dyn FixCluster) -> Result<Repository, Error> {
        self.reopen(&self.registration()?.url.to_string(), cluster).await
    }

    /// Returns whether the object has a SourceRepository that none of its owners may use. The
    /// search in the registered files is still safe then, because it checks their namespaces.
    pub(super) async fn ignores(self, sources: &Sources, cluster: &dyn FixCluster) -> Result<bool, Error> {
        let Ok(registration) = self.registration() else {
            return Ok(false);
        };
        let credential = read(&registration.secret, cluster).await?;
        let mut checkouts = sources.checkouts().into_iter();
        Ok(checkouts.all(|checkout| credential.grant(registration.clone(), checkout).is_err()))
    }

    async fn find(self, url: &str, cluster: &dyn FixCluster) -> Result<(Credential, Registration), Error> {
        let registrations = self.registrations()?;
        if !registrations.is_empty() {
            let registration = registration::with_url(registrations, url, self.target)?;
            return Ok((read(&registration.secret, cluster).await?, registration));
        }
        self.check()?;
        general_credential(&self.general_secrets(), url, cluster).await
    }

    fn registrations(self) -> Result<Vec<Registration>, Error> {
        registration::matching(
            self.snapshot.objects::<SourceRepository>(),
            &operator_namespace(),
            self.target,
        )
    }

    fn registration(self) -> Result<Registration, Error> {
        registration::select(
            self.snapshot.objects::<SourceRepository>(),
            &operator_namespace(),
            self.target,
        )
    }

    fn general_secrets(self) -> Vec<String> {
        let is_general = |name: &&String| own_repositories(self.snapshot).all(|it| it.spec.secret_ref != **name);
        self.secrets.iter().filter(is_general).cloned().collect()
    }
}

/// Returns the one of the Secrets that is meant for a repository.
pub(crate) async fn general_credential(
    secrets: &[String],
    url: &str,
    cluster: &dyn FixCluster,
) -> Result<(Credential, Registration), Error> {
    let (mut credentials, mut unreadable) = (Vec::new(), None);
    for name in secrets {
        match read(name, cluster).await {
            Err(error @ Error::Refused(_)) => unreadable = Some(error),
            result => credentials.push(result?),
        }
    }
    let found = credential::for_repository(&credentials, url);
    let (credential, registration) = found.map_err(|error| unreadable.unwrap_or(error))?;
    Ok((credential.clone(), registration))
}

fn own_repositories(snapshot: &Snapshot) -> impl Iterator<Item = &SourceRepository> {
    (snapshot.objects::<SourceRepository>())
        .filter(|repository| !registration::is_for_code(repository, &operator_namespace()))
}

/// A Secret is never cached, so a new token works at once.
pub(crate) async fn read(name: &str, cluster: &dyn FixCluster) -> Result<Credential, Error> {
    let namespace = operator_namespace();
    match cluster.read(&ObjectRef::new("Secret", &namespace, name)).await {
        Ok(Some(secret)) => Ok(Credential::new(
            name,
            &serde_json::from_value(secret).unwrap_or_default(),
        )),
        Ok(None) => Err(Error::Refused(phrase!(
            "The Secret {namespace}/{name} does not exist. Create it with the keys token and url."
        ))),
        Err(ExecutorError::Refused(_)) => Err(Error::Refused(phrase!(
            "Opsdeck may not read the Secret {name}. Add it to the chart value gitops.secrets."
        ))),
        Err(error) => Err(Error::Unavailable(error.phrase())),
    }
}

pub(crate) async fn connect(credential: &Credential, registration: Registration) -> Result<Repository, Error> {
    let login = credential.login(&registration.url)?;
    let client = Client::from_environment().map_err(|error| Error::Refused(error.phrase()))?;
    Repository::connect(client, registration, login).await
}
