//! Errors whose reason is in stored state: migrations, locks and data files. Another pod template
//! finds the same state, so a rollback does not help, and older code can damage newer data.

use opsdeck_api::{Phrase, phrase};

use super::{advice::template, command};
use crate::{Fix, changes::earlier_specs, pod::ContainerView, pod_context::PodContext, rules::explanation::look_up};

#[derive(Clone, Copy, Debug)]
pub(super) enum State {
    FailedMigration,
    ChangedMigration,
    MigrationLock,
    NewerData,
    FileLock,
    Damaged,
    OtherCluster,
    OtherKey,
    UnsafeBootstrap,
}

/// Texts of the errors in lower case.
const ERRORS: &[(State, &[&str])] = &[
    (
        State::FailedMigration,
        &[
            // golang-migrate, Flyway, Prisma, Django
            "dirty database version",
            "detected failed migration",
            "contains a failed migration",
            "found failed migrations",
            "inconsistentmigrationhistory",
            // The first statements of a migration have run before.
            "duplicatecolumn",
            "duplicatetable",
            "duplicate column name",
        ],
    ),
    (
        State::ChangedMigration,
        &[
            "migration checksum mismatch",
            "changesets check sum",
            "change sets check sum",
            "previously applied but has been modified",
        ],
    ),
    (
        State::MigrationLock,
        &[
            // Liquibase, Knex, Rails, golang-migrate, Prisma
            "could not acquire change log lock",
            "waiting for changelog lock",
            "migration table is already locked",
            "concurrentmigrationerror",
            "can't acquire database lock",
            "timed out trying to acquire a postgres advisory lock",
        ],
    ),
    (
        State::NewerData,
        &[
            // Alembic, golang-migrate, Flyway, Knex, SQLx
            "can't locate revision identified by",
            "no migration found for version",
            "applied migration not resolved locally",
            "migration directory is corrupt",
            "previously applied but is missing",
            // Redis, Elasticsearch, MySQL, MongoDB, etcd
            "can't handle rdb format version",
            "cannot downgrade",
            "indexformattoonew",
            "downgrade is only permitted",
            "invalid mysql server downgrade",
            "invalid featurecompatibilityversion",
            "cannot be downgraded",
            "downgrade is not supported",
            "downgrading is not supported",
            "created by a newer version",
            "created with a newer version",
            "schema version is newer",
        ],
    ),
    (
        State::FileLock,
        &[
            "unable to lock ",
            "failed to obtain node locks",
            "lock db directory",
            "failed to acquire lock on file",
            "cannot acquire directory lock",
            "can't lock aria control file",
            "lock file \"postmaster.pid\"",
            "dbpathinuse",
            "database is locked",
        ],
    ),
    (
        State::Damaged,
        &[
            "bad file format reading",
            "could not locate a valid checkpoint",
            "database disk image is malformed",
            "database page corruption",
            "corruptindexexception",
            "corruption in segment",
            "walpb: crc mismatch",
            "invalid page in block",
            "wiredtiger metadata corruption",
            "short read or oom loading db",
        ],
    ),
    (
        State::OtherCluster,
        &[
            "inconsistentclusteridexception",
            "invalid cluster.id in",
            "cluster id mismatch",
            "has already been bootstrapped",
            "database system identifier differs",
        ],
    ),
    (
        State::OtherKey,
        &[
            "mismatching encryption keys",
            "fernet.invalidtoken",
            "cipher: message authentication failed",
            "messageencryptor::invalidmessage",
            "bad decrypt",
        ],
    ),
    (State::UnsafeBootstrap, &["not be safe to bootstrap the cluster"]),
];

/// Returns the state that an error in lower case is about.
pub(super) fn find(lower: &str) -> Option<State> {
    look_up(ERRORS, lower).copied()
}

pub(super) fn fix(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, state: State) -> Fix {
    // Each pod of a StatefulSet has its own volumes.
    let has_rival = pod.workload.resource.kind == "Deployment" && pod.workload.ready > 0;
    let advise = |text: Phrase| Fix::new(text).inspect(command(container)).without_rollback();
    let text = match state {
        State::FailedMigration => {
            "A migration has stopped halfway, and a rollback does not undo it. Back up the database, fix the \
             schema by hand, then record its version with the migration tool."
        }
        State::ChangedMigration => {
            "A migration was edited after the database had run it. Restore its file and put the change into a new \
             migration, or update the stored checksum with the migration tool."
        }
        State::MigrationLock => {
            "The database holds the lock of a migration, and a rollback does not release it. Make sure that no \
             migration still runs, then release the lock with the migration tool."
        }
        State::NewerData => match newer_image(pod, container) {
            Some(image) => {
                return advise(phrase!(
                    "The data or the schema is newer than this image. Run {image} again, as an earlier revision did, or \
                 restore a backup from before that version."
                ));
            }
            None => {
                "The data or the schema is from another version, usually a newer one. Run that version, or restore a \
                 backup that fits this one."
            }
        },
        State::FileLock if has_rival => {
            "Another pod of the Deployment runs, and can hold the lock on the same volume. Use the strategy Recreate \
             and one replica, or give each replica its own volume."
        }
        State::FileLock => {
            "Check whether another process holds the lock, such as an old pod on the same volume. A Deployment needs \
             the strategy Recreate. Only if no process has it, remove the lock file that a crash has left."
        }
        State::Damaged => {
            "The data on the volume is damaged. Take a snapshot, then repair the data or restore a backup."
        }
        State::UnsafeBootstrap => {
            "Bootstrap from the member with the highest seqno. Forcing another one loses the latest writes."
        }
        State::OtherKey => {
            "The stored data was encrypted with another key. Restore the earlier key, and keep the data."
        }
        State::OtherCluster => {
            "The state on the volume does not fit the cluster that this member joins. Take a snapshot, then follow \
             the product's procedure to recover or replace a member."
        }
    };
    advise(text.into())
}

/// Returns the image with the highest version that the container had before, if it was downgraded.
fn newer_image(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Option<String> {
    let (repository, present) = version(template(pod, container)?.image.as_ref()?)?;
    let containers = earlier_specs(pod.index, pod.workload).flat_map(|spec| spec.containers);
    let images = containers.filter_map(|container| container.image);
    let versions =
        images.filter_map(|image| Some((version(&image).filter(|(other, _)| *other == repository)?.1, image)));
    versions
        .max()
        .filter(|(highest, _)| *highest > present)
        .map(|(_, image)| image)
}

/// Splits `airflow:2.1.2-slim` into its repository and the numbers of its version.
fn version(image: &str) -> Option<(&str, Vec<u64>)> {
    let (repository, tag) = image.split('@').next()?.rsplit_once(':')?;
    let numbers = tag.trim_start_matches('v').split('-').next()?.split('.');
    Some((
        repository,
        numbers.map(|number| number.parse().ok()).collect::<Option<_>>()?,
    ))
}
