//! The errors that an incident keeps, each as it first appeared in a log.

use crate::ResourceRef;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The most frames of the application in a summary.
const MAX_SUMMARY_FRAMES: usize = 8;

/// The first occurrence of an error, with the lines around it. Without an error, the end of a log.
#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct IncidentLog {
    pub namespace: String,
    pub pod: String,
    pub container: String,
    /// The log is that of the run before the last restart.
    pub previous: bool,
    /// Oldest first. At most 16 KiB.
    pub lines: Vec<String>,
    /// Position of the deciding line in `lines`, from 0.
    #[serde_with(skip_apply)]
    pub deciding_line: Option<usize>,
    /// Number of lines that the diagnosis has read.
    pub total_lines: usize,
    /// Absent for the end of a log without an error.
    pub error: Option<LoggedError>,
    /// Absent if the error has no stack trace in a known format.
    pub trace: Option<StackTrace>,
    /// The pod no longer exists. Always false for a recording.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub pod_deleted: bool,
}

#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct LoggedError {
    pub workload: ResourceRef,
    /// The first line that the diagnosis has quoted.
    pub message: String,
    /// Position of the first line of the error in `lines`, from 0.
    pub start: usize,
    /// Position after its last line, with the stack trace.
    pub end: usize,
    #[schema(format = DateTime)]
    pub time: Option<String>,
    /// Number of occurrences among the lines that were read.
    pub count: u32,
    /// A later diagnosis has quoted only other errors.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub superseded: bool,
    /// The pod was ready. Only callers who may read its logs then get the lines around the error.
    pub while_ready: bool,
    /// The failed request that the log names beside the error.
    pub request: Option<FailedRequest>,
    /// The revision of the pod.
    pub release: Option<PodRelease>,
    /// The last revision before it that is not known to have failed, if that has other code.
    pub earlier_release: Option<PodRelease>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct FailedRequest {
    pub method: String,
    pub path: String,
    pub status: u16,
}

/// The code that a container runs in one revision of its workload.
#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct PodRelease {
    pub revision: Option<i64>,
    pub image: String,
    /// The annotation `opsdeck.io/commit` of the pod template.
    pub commit: Option<String>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct StackTrace {
    /// Such as `Python` or `JVM`.
    pub runtime: String,
    /// The innermost exception of a chain, such as `KeyError: 'percent'`.
    pub error: String,
    /// The innermost call comes first, and the frames of a cause come before those of its effect.
    pub frames: Vec<StackFrame>,
}

/// One call. Its texts are claims of the program that has logged them.
#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct StackFrame {
    /// The path in the container or in the build. The JVM names only the file.
    pub file: Option<String>,
    pub line: Option<usize>,
    pub function: Option<String>,
    /// The source line, if the runtime prints it.
    pub code: Option<String>,
    /// The part of `code` that the runtime marks as the failing expression.
    pub expression: Option<String>,
    /// The name of the library or the runtime. Absent for a frame of the application.
    pub library: Option<String>,
    /// The exception that begins with this frame, and wraps that of the frames before.
    pub wrapped_by: Option<String>,
}

// === impl IncidentLog ===

impl IncidentLog {
    /// Returns the lines of the error with its stack trace, or all lines of a log without one.
    pub fn error_lines(&self) -> &[String] {
        let own = self.error.as_ref().and_then(|it| self.lines.get(it.start..it.end));
        own.unwrap_or(&self.lines)
    }

    /// Returns the error in one line.
    pub fn title(&self) -> Option<&str> {
        let of_trace = self.trace.as_ref().map(|trace| trace.error.as_str());
        let quoted = self.error.as_ref().map(|error| error.message.as_str());
        of_trace.into_iter().chain(quoted).find(|text| !text.is_empty())
    }

    /// Returns the error, its place and the frames of the application, for any output in plain
    /// text. Empty without an error.
    pub fn summary(&self) -> Vec<String> {
        let Some(error) = &self.error else {
            return Vec::new();
        };
        let mut lines = vec![self.title().unwrap_or_default().to_owned()];
        lines.extend(self.trace.iter().flat_map(StackTrace::summary));
        lines.extend(error.request.as_ref().map(|request| {
            let FailedRequest { method, path, status } = request;
            format!("Request: {method} {path} returned {status}")
        }));
        let time = error.time.as_ref().map(|time| format!(" at {time}"));
        let image = error.release.as_ref().map(|it| format!(", image {}", it.image));
        let (time, image) = (time.unwrap_or_default(), image.unwrap_or_default());
        lines.push(format!("First logged{time} by pod {}{image}", self.pod));
        lines
    }
}

// === impl PodRelease ===

impl PodRelease {
    pub fn tag(&self) -> Option<&str> {
        let name = self.image.split('@').next()?.rsplit('/').next()?;
        Some(name.split_once(':')?.1)
    }

    /// Returns the tag of the image, or else the whole image.
    pub fn version(&self) -> &str {
        self.tag().unwrap_or(&self.image)
    }
}

// === impl StackTrace ===

impl StackTrace {
    /// Returns the innermost frame of the application that names its file.
    pub fn top_frame(&self) -> Option<&StackFrame> {
        self.own_frames().map(|(_, frame)| frame).next()
    }

    /// Returns the frames of the application that name their file, each with its position.
    pub fn own_frames(&self) -> impl Iterator<Item = (usize, &StackFrame)> {
        let all = self.frames.iter().enumerate();
        all.filter(|(_, frame)| frame.library.is_none() && frame.file.is_some())
    }

    fn summary(&self) -> Vec<String> {
        let (mut lines, mut shown) = (Vec::new(), 0);
        let has_own = self.frames.iter().any(|frame| frame.library.is_none());
        for frame in &self.frames {
            if shown == MAX_SUMMARY_FRAMES {
                break;
            }
            lines.extend(frame.wrapped_by.as_ref().map(|error| format!("Wrapped by {error}")));
            if frame.library.is_none() || !has_own {
                lines.push(format!("  at {}", frame.describe()));
                shown += 1;
            }
        }
        match self.frames.len() - shown {
            0 => {}
            1 => lines.push("  (1 more frame)".to_owned()),
            count => lines.push(format!("  ({count} more frames)")),
        }
        lines
    }
}

// === impl StackFrame ===

impl StackFrame {
    /// Returns `FILE:LINE`, or as much of it as is known.
    pub fn place(&self) -> Option<String> {
        let file = self.file.as_ref()?;
        Some(self.line.map_or_else(|| file.clone(), |line| format!("{file}:{line}")))
    }

    /// Returns a text such as `/app/pricing.py:42 in discount`.
    pub fn describe(&self) -> String {
        let parts: Vec<_> = self.place().into_iter().chain(self.function.clone()).collect();
        parts.join(" in ")
    }
}
