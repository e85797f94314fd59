//! The images that a registry lacks.

use opsdeck_api::phrase;

use super::{Context, Factor, Strength};
use crate::{
    facts::{Index, image::Image},
    model::ResourceRef,
    roots::{
        failure::Failure,
        identity::{hash, numbered},
    },
    rules::images::missing_image,
};

pub(crate) fn missing(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    let index = context.index;
    let Some(image) = image_of(index, failure) else {
        return Vec::new();
    };
    let name = image.full_name();
    // A new process can find workloads that have all paged by themselves. Their shared incident
    // would page again, so it waits for a further one.
    let is_unpaged = |other: &Failure<'_>| {
        let is_member = other.former.as_ref().is_some_and(ResourceRef::is_shared_change);
        is_member || !index.cluster.past.has_reported(&other.resource, other.cause)
    };
    let has_image = |other: &Failure<'_>| image_of(index, other).is_some_and(|it| it.full_name() == name);
    if !context.failures.iter().any(|it| is_unpaged(it) && has_image(it)) {
        return Vec::new();
    }
    let object = numbered(&ResourceRef::shared_change("", "missing-image"), hash(&name));
    let factor = Factor::new(object, Strength::Witness).named(image.short_name());
    vec![factor.with_detail(phrase!("The image {name} does not exist."))]
}

fn image_of<'a>(index: &Index<'a>, failure: &Failure<'_>) -> Option<Image<'a>> {
    missing_image(index.workload(&failure.resource)?, failure)
}
