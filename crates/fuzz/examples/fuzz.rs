//! The libFuzzer program for all targets. `scripts/fuzz.sh` starts it with the name of a target in
//! `OPSDECK_FUZZ_TARGET`, in the folder of that target.

#![no_main]

use opsdeck_fuzz::{TARGETS, Target};
use std::{env, fs, sync::LazyLock};

static TARGET: LazyLock<Target> = LazyLock::new(|| {
    let name = env::var("OPSDECK_FUZZ_TARGET").unwrap_or_default();
    let Some(target) = TARGETS.into_iter().find(|target| target.name == name) else {
        eprintln!("There is no target {name:?}. Choose from:");
        println!("{}", TARGETS.map(|target| target.name).join(" "));
        std::process::exit(2);
    };
    target
});

fn write_seeds() {
    for (index, seed) in (TARGET.seeds)().into_iter().enumerate() {
        fs::write(format!("corpus/seed-{index}"), seed).expect("the folder corpus exists");
    }
}

libfuzzer_sys::fuzz_target!(init: write_seeds(), |bytes: &[u8]| (TARGET.check)(bytes));
