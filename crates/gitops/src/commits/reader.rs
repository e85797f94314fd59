//! Reads the sources of one object at several commits, and no file twice.

use super::{Blobs, History};
use crate::{
    Error,
    edit::yaml,
    refuse,
    revert::{self, FileChange, Version},
    room::Room,
    sources::{Checkout, Feed, Sources, Tree},
};
use futures_util::future::{join_all, try_join_all};
use opsdeck_api::phrase;
use opsdeck_masking::Credentials;
use opsdeck_resources::limits::Size;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Each file takes one request, and GitHub allows 900 per minute.
const MAX_FILES: usize = 800;
const CONCURRENT_READS: usize = 8;

#[derive(Debug)]
pub struct Reader<'a, H> {
    pub(super) history: &'a H,
    pub(super) sources: &'a Sources,
    pub(super) checkout: &'a Checkout,
    /// Files that count as sources, because a search has found the suspected value in them.
    pub found_files: Vec<String>,
    /// Masked in diffs, beside the credentials of the object and of the files.
    pub namespace_credentials: Arc<Credentials>,
    /// By commit.
    listings: BTreeMap<String, Blobs>,
    /// By blob.
    texts: BTreeMap<String, (Option<String>, Size)>,
    room: Room,
}

impl<'a, H: History> Reader<'a, H> {
    pub fn new(history: &'a H, sources: &'a Sources, checkout: &'a Checkout) -> Self {
        Self {
            history,
            sources,
            checkout,
            found_files: Vec::new(),
            namespace_credentials: Arc::default(),
            listings: BTreeMap::new(),
            texts: BTreeMap::new(),
            room: Room::new(),
        }
    }

    pub(super) fn live_credentials(&self) -> Arc<Credentials> {
        (self.namespace_credentials.clone()).and(&Credentials::of([&self.sources.live]))
    }

    /// Lists several commits at once. An error is reported when its commit is needed.
    pub(super) async fn prefetch(&mut self, mut commits: Vec<String>) {
        commits.dedup();
        let requests = Vec::from_iter(commits.iter().map(|commit| self.history.blobs(commit)));
        let listings = join_all(requests).await;
        for (commit, listing) in commits.into_iter().zip(listings) {
            self.listings.extend(listing.ok().map(|blobs| (commit, blobs)));
        }
    }

    pub(super) async fn version(&mut self, commit: &str) -> Result<Version, Error> {
        let tree = self.tree(commit, Sources::wanted).await?;
        let feed = self.feed(&tree);
        Ok(Version { tree, feed })
    }

    pub(super) fn feed(&self, tree: &Tree) -> Feed {
        self.sources.feed(self.checkout, tree).with_files(&self.found_files)
    }

    /// Returns two versions, each also with the files that feed the object only in the other.
    pub(super) async fn pair(&mut self, from: &str, to: &str) -> Result<(Version, Version), Error> {
        let (mut before, mut after) = (self.version(from).await?, self.version(to).await?);
        let paths = Vec::from_iter(before.feed.paths().chain(after.feed.paths()).map(str::to_owned));
        self.read(from, &mut before.tree, paths.clone()).await?;
        self.read(to, &mut after.tree, paths).await?;
        Ok((before, after))
    }

    /// Returns the files that are new or changed in the second of two listed commits.
    pub(super) fn changed_paths(&self, from: &str, to: &str) -> Vec<String> {
        let old = |path: &String| self.listings.get(from)?.get(path);
        let files = self.listings.get(to).into_iter().flatten();
        let changed = files.filter(|(path, blob)| old(path) != Some(*blob));
        changed.map(|(path, _)| path.clone()).collect()
    }

    /// Returns the changes of files, whichever object they concern, but none of Secrets.
    pub(super) async fn whole_changes(
        &mut self,
        from: &str,
        to: &str,
        paths: &[String],
    ) -> Result<Vec<FileChange>, Error> {
        let (mut before, mut after) = (self.version(from).await?, self.version(to).await?);
        for (commit, version) in [(from, &mut before), (to, &mut after)] {
            self.read(commit, &mut version.tree, paths.to_vec()).await?;
            version.feed = Feed::default().with_files(paths);
        }
        Ok(revert::changes(&before, &after))
    }

    /// Returns a tree that also tells which files other owners use.
    pub(super) async fn with_neighbours(&mut self, commit: &str) -> Result<Tree, Error> {
        fn wanted(sources: &Sources, checkout: &Checkout, tree: &Tree) -> Vec<String> {
            [sources.wanted(checkout, tree), sources.wanted_by_others(checkout, tree)].concat()
        }
        self.tree(commit, wanted).await
    }

    /// Adds the texts that a tree lacks.
    pub(super) async fn read(&mut self, commit: &str, tree: &mut Tree, paths: Vec<String>) -> Result<(), Error> {
        let listing = self.listings.get(commit);
        let blob = |path: &String| listing?.get(path)?.clone();
        let mut missing = Vec::from_iter(paths.iter().filter_map(blob).filter(|it| !self.texts.contains_key(it)));
        missing.sort();
        missing.dedup();
        if self.texts.len() + missing.len() > MAX_FILES {
            let owner = &self.checkout.owner;
            return refuse(phrase!(
                "Opsdeck would have to read more than {MAX_FILES} files for {owner}."
            ));
        }
        for blobs in missing.chunks(CONCURRENT_READS) {
            let requests = Vec::from_iter(blobs.iter().map(|blob| self.history.text(blob)));
            let texts = try_join_all(requests).await?;
            for (blob, text) in blobs.iter().zip(texts) {
                let size = text.as_deref().map(yaml::size).unwrap_or_default();
                self.room.spend(size)?;
                self.texts.insert(blob.clone(), (text, size));
            }
        }
        // Any number of paths can have the same blob, and each gets a copy.
        let all: BTreeSet<_> = tree.texts.keys().chain(&paths).collect();
        let sizes = all.into_iter().filter_map(|path| Some(self.texts.get(&blob(path)?)?.1));
        Room::new().spend(sizes.sum())?;
        for path in paths {
            let text = blob(&path).and_then(|blob| self.texts.get(&blob)?.0.clone());
            tree.texts.entry(path).or_insert(text);
        }
        Ok(())
    }

    async fn tree(
        &mut self,
        commit: &str,
        wanted: fn(&Sources, &Checkout, &Tree) -> Vec<String>,
    ) -> Result<Tree, Error> {
        if !self.listings.contains_key(commit) {
            let blobs = self.history.blobs(commit).await?;
            self.listings.insert(commit.to_owned(), blobs);
        }
        let mut tree = Tree::default();
        tree.paths.extend(self.listings[commit].keys().cloned());
        loop {
            let mut paths = wanted(self.sources, self.checkout, &tree);
            paths.retain(|path| !tree.texts.contains_key(path));
            if paths.is_empty() {
                return Ok(tree);
            }
            self.read(commit, &mut tree, paths).await?;
        }
    }
}
