//! The command `opsdeck stress`, which the stress pods of drills run.

use axum::BoxError;
use clap::{Args, Subcommand, value_parser};
use jiff::Timestamp;
use std::{
    hint::{black_box, spin_loop},
    io::{self, Read as _, Seek as _},
    sync::mpsc,
    thread,
    time::{Duration, Instant},
};

const CPU_PERIOD: Duration = Duration::from_millis(100);
/// Unwritten data counts against the memory limit of the pod.
const SYNC_BYTES: u64 = 4 << 20;

#[derive(Debug, Args)]
pub struct StressArgs {
    /// Time at which the load ends.
    #[arg(long, value_name = "TIME")]
    until: Timestamp,
    #[command(subcommand)]
    load: Load,
}

#[derive(Clone, Copy, Debug, Subcommand)]
enum Load {
    /// Keep cores busy.
    Cpu {
        /// Number of cores.
        #[arg(long)]
        cores: u8,
        /// Load of each core.
        #[arg(long, value_parser = value_parser!(u32).range(1..=100))]
        percent: u32,
    },
    /// Hold memory.
    Memory {
        /// Amount of memory.
        #[arg(long)]
        bytes: usize,
    },
    /// Write a temporary file in the working directory again and again.
    Disk {
        /// Size of the file.
        #[arg(long)]
        bytes: u64,
    },
}

/// The load runs in other threads, so that a slow write does not delay the end of the process.
pub fn run(&StressArgs { until, load }: &StressArgs) -> Result<(), BoxError> {
    let left = Duration::try_from(until.duration_since(Timestamp::now())).map_err(|_| "--until has passed")?;
    let (sender, failures) = mpsc::channel();
    let threads = if let Load::Cpu { cores, .. } = load { cores } else { 1 };
    for sender in vec![sender; threads.into()] {
        thread::spawn(move || sender.send(load.apply()));
    }
    Ok(failures.recv_timeout(left).unwrap_or(Ok(()))?)
}

impl Load {
    /// Returns only after a failure.
    fn apply(self) -> io::Result<()> {
        match self {
            Self::Cpu { percent, .. } => loop {
                let start = Instant::now();
                while start.elapsed() < CPU_PERIOD * percent / 100 {
                    spin_loop();
                }
                thread::sleep(CPU_PERIOD.saturating_sub(start.elapsed()));
            },
            Self::Memory { bytes } => {
                // The kernel would not allocate pages of zeros.
                let _held = black_box(vec![1_u8; bytes]);
                loop {
                    thread::park();
                }
            }
            Self::Disk { bytes } => {
                let mut file = tempfile::tempfile_in(".")?;
                loop {
                    let mut content = io::repeat(1).take(bytes);
                    while io::copy(&mut content.by_ref().take(SYNC_BYTES), &mut file)? > 0 {
                        file.sync_data()?;
                    }
                    file.rewind()?;
                }
            }
        }
    }
}
