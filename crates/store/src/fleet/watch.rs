//! Follows one member. After any failure, it reads the Secret again and opens new connections.

use super::{MemberHandle, health};
use crate::{
    lock,
    source::kubernetes::{api, manifest},
};
use futures_util::StreamExt as _;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Secret;
use kube::{
    Api, Client, ResourceExt as _,
    api::DynamicObject,
    runtime::watcher::{self, Event, watcher},
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_cluster::client::{WATCH_TIMEOUT, member_client, root_cause};
use opsdeck_domain::fleet::{
    Failure, Member, Mirror, Reason,
    registration::{BINDING, check_interval, is_bound},
};
use opsdeck_resources::{ClusterRegistration, Object, Typed};
use std::{
    mem,
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};
use tokio::{
    task::yield_now,
    time::{Instant, sleep},
};

const MIN_RETRY_DELAY: Duration = Duration::from_secs(1);
const MAX_RETRY_DELAY: Duration = Duration::from_secs(15);
/// Only a new list brings back the objects that were left out.
const INCOMPLETE_RELIST_INTERVAL: Duration = Duration::from_secs(300);
/// Ends a list whose pages never end.
const LIST_TIMEOUT: Duration = Duration::from_secs(120);
const NOT_INSTALLED: &str = "the cluster lacks the custom resources. Install Opsdeck there";

impl MemberHandle {
    /// Runs until it is dropped. `hub` reads the Secret of the registration.
    pub async fn follow(self, hub: Client, registration: Arc<ClusterRegistration>) {
        loop {
            let mut delay = MIN_RETRY_DELAY;
            if let Err(failure) = self.session(&hub, &registration).await {
                self.update(|member| member.set_failed(failure, Timestamp::now()));
                if !self.read(Member::is_first_failure) {
                    delay = check_interval(&registration).min(MAX_RETRY_DELAY);
                }
            }
            sleep(delay).await;
        }
    }

    /// Returns Ok if the objects must be listed again.
    async fn session(&self, hub: &Client, registration: &ClusterRegistration) -> Result<(), Failure> {
        let client = connect(hub, registration).await?;
        self.check(&client, registration).await?;
        let (started, unlisted) = (Instant::now(), AtomicUsize::new(2));
        let checks = async {
            while started.elapsed() < INCOMPLETE_RELIST_INTERVAL || !self.read(Member::is_incomplete) {
                sleep(check_interval(registration)).await;
                if started.elapsed() > LIST_TIMEOUT && unlisted.load(Ordering::SeqCst) > 0 {
                    return Err(Failure::new(Reason::Watch, "the list takes too long"));
                }
                self.check(&client, registration).await?;
            }
            Ok(())
        };
        tokio::select! {
            result = checks => result,
            result = self.mirror(&client, &unlisted, |member| &mut member.incidents) => result,
            result = self.mirror(&client, &unlisted, |member| &mut member.fixes) => result,
        }
    }

    async fn check(&self, client: &Client, registration: &ClusterRegistration) -> Result<(), Failure> {
        let health = health::check(client).await?;
        if let Some(lease) = health::lease(client, registration).await? {
            lock(&self.state).check_lease(lease.renew_time.map(|time| time.0), Timestamp::now())?;
        }
        self.update(|member| member.set_checked(health, Timestamp::now()));
        Ok(())
    }

    /// Watches one kind. `unlisted` counts the kinds whose list is not complete.
    async fn mirror<M: Mirror>(
        &self,
        client: &Client,
        unlisted: &AtomicUsize,
        part: fn(&mut Member) -> &mut M,
    ) -> Result<(), Failure> {
        let config = watcher::Config::default()
            .timeout(WATCH_TIMEOUT)
            .page_size(health::PAGE_SIZE);
        let mut events = pin!(watcher(api(client, M::Object::KIND, None), config));
        let mut listed = M::default();
        while let Some(event) = events.next().await {
            match event {
                Ok(Event::Init) => {}
                Ok(Event::InitApply(object)) => apply(&mut listed, object),
                Ok(Event::InitDone) => self.update(|member| {
                    *part(member) = mem::take(&mut listed);
                    if unlisted.fetch_sub(1, Ordering::SeqCst) == 1 {
                        member.set_current(Timestamp::now());
                    }
                }),
                Ok(Event::Apply(object)) => self.update(|member| apply(part(member), object)),
                Ok(Event::Delete(object)) => self.update(|member| remove(part(member), &object)),
                // The resourceVersion has expired.
                Err(watcher::Error::WatchError(status)) if status.code == 410 => break,
                Err(watcher::Error::InitialListFailed(kube::Error::Api(status))) if status.code == 404 => {
                    return Err(Failure::new(Reason::Watch, NOT_INSTALLED));
                }
                Err(error) => return Err(Failure::new(Reason::Watch, Phrase::verbatim(root_cause(&error)))),
            }
            // At the start, all members are listed at once. Requests and the Lease must not wait.
            yield_now().await;
        }
        Ok(())
    }
}

fn apply<M: Mirror>(mirror: &mut M, object: DynamicObject) {
    remove(mirror, &object);
    let parsed = Object::parse(M::Object::KIND, manifest(M::Object::KIND, object)).ok();
    mirror.insert(parsed.as_ref().and_then(M::Object::of).map(Arc::as_ref));
}

fn remove(mirror: &mut impl Mirror, object: &DynamicObject) {
    mirror.remove(&object.namespace().unwrap_or_default(), &object.name_any());
}

async fn connect(hub: &Client, registration: &ClusterRegistration) -> Result<Client, Failure> {
    let (namespace, name) = (
        Typed::namespace(registration),
        &registration.spec.kubeconfig_secret_ref.name,
    );
    let unusable = |detail: Phrase| Failure::new(Reason::Kubeconfig, detail);
    let secret = match Api::<Secret>::namespaced(hub.clone(), namespace).get(name).await {
        Err(kube::Error::Api(status)) if status.code == 403 => {
            return Err(Failure::new(Reason::NotGranted, Phrase::verbatim(name)));
        }
        Err(kube::Error::Api(status)) if status.code == 404 => return Err(unusable(Phrase::verbatim(&status.message))),
        result => result.map_err(|error| Failure::new(Reason::Hub, Phrase::verbatim(root_cause(&error))))?,
    };
    if !is_bound(registration, secret.annotations()) {
        let value = format!("{namespace}/{}", Typed::name(registration));
        return Err(unusable(phrase!("its Secret needs the annotation {BINDING}={value}")));
    }
    let kubeconfig = secret.data.unwrap_or_default().remove("kubeconfig");
    let kubeconfig = kubeconfig.ok_or_else(|| unusable("its Secret has no entry kubeconfig".into()))?;
    member_client(&kubeconfig.0).map_err(unusable)
}
