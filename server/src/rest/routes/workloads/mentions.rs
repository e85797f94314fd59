//! The possible clients of a workload.

use super::{Target, objects::detail};
use crate::rest::{Error, request::ApiRequest};
use opsdeck_api::ResourceRef;
use opsdeck_diagnosis::mentions;
use opsdeck_domain::{
    masking::UnmaskedObject,
    views::workloads::manifest::{Detail, whole_object},
};

/// Searches only the settings that the caller may read.
pub(super) async fn find(request: ApiRequest, name: String) -> Result<(ApiRequest, Vec<ResourceRef>), Error> {
    if request.params.flag("mentions") != Some(true) {
        return Ok((request, Vec::new()));
    }
    let (request, target) = request
        .prepare_blocking(move |request| Target::find(request, &name))
        .await?;
    let detail = detail(&request, &target.resource.namespace);
    if detail == Detail::State {
        return Ok((request, Vec::new()));
    }
    let (mut maps, mut turn) = (Vec::new(), None);
    if let (Detail::Settings, Some(reader)) = (detail, &request.app.logs)
        && let Ok(permits) = request.take_turn_to_read().await
    {
        turn = Some(permits);
        // The right to list ConfigMaps is optional.
        maps = reader
            .objects()
            .config_maps(&target.resource.namespace)
            .await
            .unwrap_or_default();
    }
    let search = move |_: &ApiRequest| {
        let (_turn, cluster, namespace) = (turn, &target.observed.cluster, &target.resource.namespace);
        if detail == Detail::Settings {
            let recorded =
                (cluster.whole_objects.keys()).filter(|it| it.kind == "ConfigMap" && it.namespace == *namespace);
            maps.extend(recorded.filter_map(|map| whole_object(cluster, map)));
        }
        // The search returns only the names of objects.
        let maps: Vec<_> = maps.into_iter().map(UnmaskedObject::into_real_value).collect();
        let found = mentions(cluster, &target.resource, &maps, target.observed.time);
        Ok(found
            .iter()
            .map(|it| ResourceRef::new(&it.kind, &it.namespace, &it.name))
            .collect())
    };
    request.prepare_blocking(search).await
}
