//! Confirmed writes survive a killed process.

use opsdeck_resources::{Change, Kind, Verb};
use opsdeck_store::source::{Source, embedded::Embedded};
use opsdeck_testkit::catalog::{address, issue, new_catalog, versions};
use serde_json::json;
use std::{
    collections::BTreeMap,
    io::{BufRead, BufReader},
    path::Path,
    process::{Command, Stdio},
    sync::Arc,
    thread,
};

const PATH_VARIABLE: &str = "OPSDECK_TEST_STORE";
const ROUND_VARIABLE: &str = "OPSDECK_TEST_ROUND";
const WRITERS: usize = 4;

/// Runs in the child process. Writes until it is killed and prints each confirmed write.
#[test]
#[ignore = "started by confirmed_writes_survive_kill"]
fn child() {
    let path = std::env::var(PATH_VARIABLE).unwrap();
    let round = std::env::var(ROUND_VARIABLE).unwrap();
    let source = Arc::new(Embedded::open(Path::new(&path), new_catalog()).unwrap());
    thread::scope(|scope| {
        for writer in 0..WRITERS {
            let (source, round) = (&source, &round);
            scope.spawn(move || {
                let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
                for turn in 0..u32::MAX {
                    let name = format!("{round}-{writer}-{}", turn / 3);
                    let change = Change {
                        address: address(Kind::Issue, &name),
                        precondition: None,
                        verb: match turn % 3 {
                            0 => Verb::Create(issue()),
                            risk => Verb::Patch(json!({"spec": {"riskScore": risk}})),
                        },
                    };
                    let object = runtime.block_on(source.write(change)).unwrap();
                    let version = object["metadata"]["resourceVersion"].as_str().unwrap();
                    println!("confirmed {name} {version}");
                }
            });
        }
    });
}

#[test]
fn confirmed_writes_survive_kill() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("opsdeck.db");
    let mut confirmed: BTreeMap<String, u64> = BTreeMap::new();
    for (round, kill_after) in [1, 2, 17, 40, 101, 250].into_iter().enumerate() {
        let mut child = Command::new(std::env::current_exe().unwrap())
            .args(["crash::child", "--exact", "--ignored", "--nocapture"])
            .env(PATH_VARIABLE, &path)
            .env(ROUND_VARIABLE, round.to_string())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let mut count = 0;
        // Reads to the end, because lines in the pipe are confirmed writes too.
        let lines = BufReader::new(child.stdout.take().unwrap()).lines();
        for line in lines.map_while(Result::ok) {
            let mut words = line.split(' ').skip_while(|word| *word != "confirmed").skip(1);
            let (Some(name), Some(version)) = (words.next(), words.next()) else {
                continue;
            };
            confirmed.insert(name.into(), version.parse().unwrap());
            count += 1;
            if count == kill_after {
                child.kill().unwrap();
            }
        }
        child.wait().unwrap();
        assert!(count >= kill_after, "the child exited after {count} writes");

        let database = rusqlite::Connection::open(&path).unwrap();
        let integrity: String = database
            .query_row("PRAGMA integrity_check", [], |row| row.get(0))
            .unwrap();
        assert_eq!(integrity, "ok");
        drop(database);
        let catalog = new_catalog();
        drop(Embedded::open(&path, catalog.clone()).unwrap());
        let stored = versions(&catalog);
        for (name, version) in &confirmed {
            let stored = stored.get(&address(Kind::Issue, name));
            let stored = stored.map(|version| version.parse::<u64>().unwrap());
            assert!(
                stored >= Some(*version),
                "{name}: confirmed {version}, stored {stored:?}"
            );
        }
    }
}
