//! Tells the controllers which parts of the cluster the keys and the groups may see.

use super::{authentication::AccessControl, keys::KeySet, single_sign_on::SingleSignOn};
use arc_swap::ArcSwap;
use opsdeck_api::{
    Role,
    access::{Grants, Scope},
};
use opsdeck_controllers::Readers;
use std::sync::Arc;

/// The keys and the groups as last loaded.
#[derive(Debug)]
pub struct LoadedReaders {
    keys: Arc<ArcSwap<KeySet>>,
    single_sign_on: Option<Arc<SingleSignOn>>,
}

impl AccessControl {
    pub fn readers(&self) -> LoadedReaders {
        LoadedReaders {
            keys: self.keys.clone(),
            single_sign_on: self.single_sign_on.clone(),
        }
    }
}

impl Readers for LoadedReaders {
    fn scopes(&self) -> Vec<Scope> {
        let mut all: Vec<Grants> = self.keys.load().iter().map(|key| key.grants.clone()).collect();
        if let Some(single_sign_on) = &self.single_sign_on {
            let mapping = single_sign_on.groups.mapping();
            let entries = mapping.entries().iter();
            all.extend(entries.map(|entry| mapping.grants(std::slice::from_ref(&entry.group))));
        }
        all.iter().map(|grants| grants.scope(Role::Viewer)).collect()
    }
}
