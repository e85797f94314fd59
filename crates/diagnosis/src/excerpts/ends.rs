//! Explains the reasons and exit codes of ended containers in any text.

use crate::{
    facts::pod::PERMANENT_ERRORS,
    logs::{lines::Line, vocabulary::TEXTS},
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom},
};

/// The end of a container in earlier lines is not the subject of a text.
const LAST_LINES: usize = 40;
const MAX_QUOTED_LINES: usize = 5;
/// Exit codes with their meaning and advice. Above 128, they are 128 plus the number of a signal.
#[rustfmt::skip]
const EXIT_CODES: &[(&str, &str, &str)] = &[
    ("126", "the command cannot be executed", "Check the permissions and the format of the program in the image."),
    ("127", "the command was not found", "Correct the command, or use an image that has it."),
    ("132", "illegal instruction (SIGILL)", "Use an image that is built for the processor of the node."),
    ("134", "the program aborted itself (SIGABRT)", "Look for a failed assertion or allocation at the end of the previous log."),
    ("135", "bus error (SIGBUS)", "Check the free space of /dev/shm and of the files that the program maps."),
    ("137", "the process was killed (SIGKILL)", "Compare its use of memory with the limit, and check the liveness probe."),
    ("139", "segmentation fault (SIGSEGV)", "The program used invalid memory. Check its native libraries, or return to an earlier image."),
];

/// Explains a line in which Kubernetes gives the reason of an end, such as `OOMKilled 137`. It
/// tells more than the errors around it.
pub(super) fn stated_end(resource: &ResourceRef, lines: &[String]) -> Option<Symptom> {
    state_lines(lines).find_map(|line| {
        let words = words(line);
        let reason = words.iter().position(|word| *word == "OOMKilled");
        // Docker prints `"OOMKilled": false`.
        if reason.is_some_and(|at| !matches!(words.get(at + 1), Some(&("false" | "False" | "0")))) {
            let detail = "A container was killed, because it ran out of memory.";
            let advice = "Raise the memory limit of the container, or reduce its use of memory.";
            return Some(symptom(Cause::OutOfMemory, resource, line, detail, advice));
        }
        match words[..] {
            [.., "Error", code] => of_exit_code(resource, line, code),
            _ => None,
        }
    })
}

/// Explains an exit code or a crash loop, for a text without an error of the program.
pub(super) fn mentioned_end(resource: &ResourceRef, lines: &[String]) -> Option<Symptom> {
    let by_code = last_lines(lines).find_map(|line| {
        words(line).windows(3).find_map(|words| {
            let label = words[..2].concat().to_lowercase();
            if !TEXTS.before_exit_code.end(&label) {
                return None;
            }
            of_exit_code(resource, line, words[2])
        })
    });
    by_code.or_else(|| failed_starts(resource, lines)).or_else(|| {
        let line = state_lines(lines).find(|line| words(line).contains(&"CrashLoopBackOff"))?;
        let advice = "Paste the whole output of kubectl describe pod, and the log of the last run.";
        Some(symptom(
            Cause::ApplicationCrash,
            resource,
            line,
            "A container ends again and again.",
            advice,
        ))
    })
}

/// Quotes the lines with the state of a container that cannot start, from a list in any form.
fn failed_starts(resource: &ResourceRef, lines: &[String]) -> Option<Symptom> {
    let has_state = |line: &&String| words(line).iter().any(|word| PERMANENT_ERRORS.contains(word));
    let failing = state_lines(lines).filter(has_state).take(MAX_QUOTED_LINES);
    let mut quoted: Vec<_> = failing.map(|line| line.trim()).collect();
    if quoted.is_empty() {
        return None;
    }
    quoted.reverse();
    let detail = "The form of the text is unknown, but it has the states of containers that cannot start.";
    let advice = "Paste the whole output of kubectl describe pod for each of them.";
    Some(symptom(
        Cause::ContainerStartFailed,
        resource,
        &quoted.join("\n"),
        detail,
        advice,
    ))
}

fn last_lines(lines: &[String]) -> impl Iterator<Item = &String> {
    lines.iter().rev().take(LAST_LINES)
}

/// A line with a level comes from a program, and is no state of a container.
fn state_lines(lines: &[String]) -> impl Iterator<Item = &String> {
    last_lines(lines).filter(|line| Line::parse(line).level.is_none())
}

fn words(line: &str) -> Vec<&str> {
    let words = line.split(|c: char| !c.is_alphanumeric());
    // The empty word lets a label of one word begin the line.
    [""].into_iter().chain(words.filter(|word| !word.is_empty())).collect()
}

fn of_exit_code(resource: &ResourceRef, line: &str, code: &str) -> Option<Symptom> {
    let (_, meaning, advice) = EXIT_CODES.iter().find(|(known, ..)| *known == code)?;
    let detail = format!("A process terminated with exit code {code}: {meaning}.");
    Some(symptom(Cause::ApplicationCrash, resource, line, &detail, advice))
}

fn symptom(cause: Cause, resource: &ResourceRef, line: &str, detail: &str, advice: &'static str) -> Symptom {
    let evidence = Evidence::log(resource.clone(), line.trim().replace('\t', " ")).named("text");
    let symptom = Symptom::new(cause, resource.clone(), Severity::Medium, detail.to_owned());
    symptom.evidence([evidence]).fix(Fix::new(advice))
}
