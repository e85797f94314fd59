//! Reads from the cluster which files in Git an object comes from.

use futures_util::future::try_join_all;
use opsdeck_cluster::executor::{ExecutorError, FixCluster};
use opsdeck_gitops::{Error, sources::Sources};
use opsdeck_remediation::{ObjectRef, Query};
use serde_json::Value;

/// Returns None if no Application, Kustomization or HelmRelease has deployed the object.
pub async fn read(cluster: &dyn FixCluster, object: &ObjectRef) -> Result<Option<Sources>, Error> {
    let Some(live) = find(cluster, Query::Get(object.clone())).await?.pop() else {
        return Ok(None);
    };
    let lists = Sources::queries(&live).into_iter().map(|query| find(cluster, query));
    let objects: Vec<_> = try_join_all(lists).await?.into_iter().flatten().collect();
    Sources::of(&live, &objects)
}

/// Returns no objects for a kind that the cluster lacks, or that Opsdeck may not read.
async fn find(cluster: &dyn FixCluster, query: Query) -> Result<Vec<Value>, Error> {
    match cluster.query(&query).await {
        Ok(objects) => Ok(objects),
        Err(ExecutorError::Refused(_)) => Ok(Vec::new()),
        Err(error) => Err(Error::Unavailable(error.into())),
    }
}
