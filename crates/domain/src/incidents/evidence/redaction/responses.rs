//! The responses whose data are not objects of the catalog.

use super::mask;
use opsdeck_api::{
    access::Scope,
    diagnosis::{Basis, DiagnosisStatus, ErrorHint},
    fix::{Fix, FixSettings},
};
use opsdeck_remediation::Rights;
use std::{collections::BTreeMap, mem};

/// Replaces the numbers of the cluster by those of the scope.
pub fn diagnosis_status(mut status: DiagnosisStatus, scope: &Scope) -> DiagnosisStatus {
    if *scope == Scope::Cluster {
        return status;
    }
    (status.problems, status.healthy_workloads, status.checked) = (0, 0, BTreeMap::new());
    status.basis = status.basis.is_some().then(Basis::default);
    status.hints.clear();
    let namespaces = mem::take(&mut status.namespaces).into_iter();
    for (_, counts) in namespaces.filter(|(namespace, _)| scope.contains(namespace)) {
        status.problems += counts.problems;
        status.hints.extend(counts.hints);
        status.healthy_workloads += counts.healthy_workloads;
        status.basis = (status.basis).map(|sum| counts.basis.iter().fold(sum, Basis::plus));
        for (kind, count) in counts.checked {
            *status.checked.entry(kind).or_default() += count;
        }
    }
    status.hints.truncate(ErrorHint::MAX);
    status
}

/// Masks the side effects that the proof has found outside the scope.
pub fn fix(mut fix: Fix, scope: &Scope) -> Fix {
    let refusal = (fix.gitops.iter_mut()).flat_map(|gitops| &mut gitops.pull_request_refusal);
    let texts = refusal.chain(&mut fix.history).chain(&mut fix.warnings);
    mask(texts.chain([&mut fix.message, &mut fix.reason]), scope);
    mask(fix.effects.iter_mut().map(|effect| &mut effect.text), scope);
    fix
}

/// Removes other namespaces. A freeze of the cluster stays, because it applies to all of them.
pub fn fix_settings(mut settings: FixSettings, scope: &Scope) -> FixSettings {
    let is_limited = !settings.namespaces.is_empty();
    settings.namespaces.retain(|namespace| scope.contains(namespace));
    // An empty list would stand for all namespaces.
    if is_limited && settings.namespaces.is_empty() {
        settings.rights = Rights::None.name().into();
    }
    (settings.freezes).retain(|freeze| freeze.namespace.as_ref().is_none_or(|name| scope.contains(name)));
    settings
}
