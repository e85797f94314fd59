//! Measures how fast the reader groups a log into patterns, and its peak memory.
//!
//! `scripts/measure-reader.py` writes the log, and compares the result with Drain3.

use std::{
    env,
    fs::{self, File},
    io::{self, BufRead as _, BufReader, Read as _},
    time::Instant,
};

use opsdeck_diagnosis::{LogPatterns, log_records};

const PART_BYTES: u64 = 256 * 1024;

fn main() -> io::Result<()> {
    let Some(path) = env::var_os("OPSDECK_LOG_FILE") else {
        println!("skipped: run scripts/measure-reader.py, or set OPSDECK_LOG_FILE");
        return Ok(());
    };
    let started = Instant::now();
    let mut file = BufReader::new(File::open(path)?);
    let mut patterns = LogPatterns::default();
    let mut part = Vec::new();
    loop {
        part.clear();
        file.by_ref().take(PART_BYTES).read_to_end(&mut part)?;
        file.read_until(b'\n', &mut part)?;
        if part.is_empty() {
            break;
        }
        for record in log_records(str::from_utf8(&part).map_err(io::Error::other)?.lines()) {
            patterns.add(&record, "web-0");
        }
    }
    let (seconds, count) = (started.elapsed().as_secs_f64(), patterns.patterns().len());
    println!("{seconds:.3} s, {count} patterns, peak memory {}", peak_memory());
    Ok(())
}

/// Works only on Linux.
fn peak_memory() -> String {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    peak.map_or("unknown", str::trim).to_owned()
}
