//! The Git server of the preview, which has the repository of one workload.

use jiff::SignedDuration;
use opsdeck_api::stored_log::IncidentLog;
use opsdeck_gitops::{
    code::trace::{TracedFile, UnmaskedCode, locate},
    commits::Commit,
};
use opsdeck_resources::moment;
use opsdeck_store::source::sample::code_error::{WORKLOAD, repository};

/// Returns None for the errors of other workloads.
pub fn sample_code(log: &IncidentLog) -> Option<UnmaskedCode> {
    let error = log.error.as_ref().filter(|error| error.workload.name == WORKLOAD)?;
    let (repository, logged_at) = (repository(), moment::parse(error.time.as_ref()?)?);
    let files = locate(log.trace.as_ref()?, repository.files.keys());
    let files = files.into_iter().map(|(path, frames)| {
        let text = &repository.files[path];
        let edits = repository.commits.iter().filter_map(|commit| {
            let (old, new) = commit.edit.as_ref().filter(|(_, new)| text.contains(new))?;
            Some((commit.id.clone(), Some((text.replace(new, old), text.clone()))))
        });
        TracedFile {
            path: path.to_owned(),
            url: None,
            text: text.clone(),
            frames,
            edits: edits.collect(),
        }
    });
    let files: Vec<_> = files.collect();
    let commits = repository.commits.iter().map(|commit| Commit {
        id: commit.id.clone(),
        title: commit.title.clone(),
        author: commit.author.clone(),
        time: logged_at - SignedDuration::from_mins(commit.age),
        ..Commit::default()
    });
    Some(UnmaskedCode {
        commits: commits.collect(),
        branch: files.first().map(|top| ("main".to_owned(), top.text.clone())),
        repository: repository.name,
        files,
        ..UnmaskedCode::default()
    })
}
