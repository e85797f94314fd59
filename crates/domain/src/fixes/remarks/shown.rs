//! The remarks on a fix as one reader may see them.

use super::{Opinion, Remarks, StoredRemark};
use crate::{fixes::view, incidents::evidence::redaction};
use opsdeck_api::{
    Phrase, Phrases, ResourceRef,
    access::Scope,
    phrase,
    remark::{FixRemark, RemarkKind, Stance},
};
use opsdeck_resources::{Kind, moment};

/// The namespaces in which a reader gets the quotes that need more than the right to see a fix.
#[derive(Clone, Debug)]
pub struct QuoteRights {
    pub logs: Scope,
    /// The end of the log of a Job or a one-off pod, which has no incident of its own.
    pub job_logs: Scope,
    pub config_maps: Scope,
    /// The words of a model.
    pub runs: Scope,
    /// Extends `runs` to those that have read source code.
    pub source_code: bool,
}

impl QuoteRights {
    pub const ALL: Self = Self {
        logs: Scope::Cluster,
        job_logs: Scope::Cluster,
        config_maps: Scope::Cluster,
        runs: Scope::Cluster,
        source_code: true,
    };
    pub const NONE: Self = Self {
        logs: Scope::Namespaces(Vec::new()),
        job_logs: Scope::Namespaces(Vec::new()),
        config_maps: Scope::Namespaces(Vec::new()),
        runs: Scope::Namespaces(Vec::new()),
        source_code: false,
    };

    /// An admin has chosen the readers of a cluster-wide channel. The author of a tenant's policy
    /// may have no right to read logs.
    pub(crate) fn of_channel(scope: &Scope, sends_model_words: bool) -> Self {
        if *scope != Scope::Cluster {
            return Self::NONE;
        }
        Self {
            logs: Scope::Cluster,
            job_logs: Scope::Cluster,
            runs: if sends_model_words {
                Scope::Cluster
            } else {
                Self::NONE.runs
            },
            ..Self::NONE
        }
    }

    fn allow(&self, remark: &StoredRemark) -> bool {
        // A kind of a later release can quote a log, too.
        let quotes_log = !matches!(remark.kind, RemarkKind::Note | RemarkKind::Deploy | RemarkKind::Event);
        let namespace = &remark.object.namespace;
        (!quotes_log || self.logs.contains(namespace))
            && (remark.kind != RemarkKind::Job || self.job_logs.contains(namespace))
            && (!remark.quotes_config_map || self.config_maps.contains(namespace))
    }
}

impl Remarks {
    pub fn shown(&self, scope: &Scope, rights: &QuoteRights) -> Vec<FixRemark> {
        let mut remarks: Vec<_> = self.shown.iter().map(|remark| show(remark, scope, rights)).collect();
        let notes = remarks.iter().take_while(|it| it.kind == RemarkKind::Note).count();
        remarks.splice(
            notes..notes,
            self.opinions.iter().map(|it| show_opinion(it, scope, rights)),
        );
        remarks
    }

    pub fn further(&self, scope: &Scope, rights: &QuoteRights) -> Vec<FixRemark> {
        let further = self.folded.iter().filter(|it| !it.is_routine);
        further.map(|remark| show(remark, scope, rights)).collect()
    }

    pub fn routine(&self, scope: &Scope, rights: &QuoteRights) -> Vec<FixRemark> {
        let routine = self.folded.iter().filter(|it| it.is_routine);
        routine.map(|remark| show(remark, scope, rights)).collect()
    }

    /// Returns the number of the remarks that are neither shown nor routine.
    pub fn more(&self) -> usize {
        self.count.saturating_sub(self.shown.len())
    }

    pub(crate) fn phrases(&self) -> &Phrases {
        &self.phrases
    }
}

/// Returns one line for each remark, and one with the number of the others.
pub fn lines(remarks: &[FixRemark], more: usize) -> Vec<String> {
    let mut lines: Vec<_> = remarks.iter().map(line).collect();
    if more > 0 {
        lines.push(format!("and {more} more"));
    }
    lines
}

/// The quote comes last, so that it cannot imitate a source.
fn line(remark: &FixRemark) -> String {
    let time = remark.time.as_deref().and_then(moment::parse);
    let time = time
        .map(|at| at.strftime(" (%-d %b %H:%M UTC)").to_string())
        .unwrap_or_default();
    let source = remark.source.trim_end_matches('.');
    if !remark.quote.is_empty() {
        format!("{source}{time}: “{}”", remark.quote)
    } else if remark.withheld
        && let Some(model) = &remark.model
    {
        format!("{source}{time}. Operators can read why at {}", model.path)
    } else if remark.withheld && remark.object.is_some() {
        format!("{source}{time}. Operators can read the text in Opsdeck.")
    } else {
        format!("{source}{time}")
    }
}

fn show(remark: &StoredRemark, scope: &Scope, rights: &QuoteRights) -> FixRemark {
    let object = &remark.object;
    if !redaction::contains(scope, &object.kind, &object.namespace, &object.name) {
        return FixRemark {
            kind: remark.kind,
            source: outside(remark.kind).into(),
            time: None,
            quote: String::new(),
            object: None,
            withheld: true,
            model: None,
        };
    }
    let withheld = !remark.quote.is_empty() && !rights.allow(remark);
    let quote = if withheld { "" } else { &remark.quote };
    FixRemark {
        kind: remark.kind,
        source: redaction::text(&remark.source, scope).into_owned(),
        time: remark.time.map(moment::format),
        quote: redaction::text(quote, scope).into_owned(),
        object: Some(view::reference(object)),
        withheld,
        model: None,
    }
}

fn show_opinion(opinion: &Opinion, scope: &Scope, rights: &QuoteRights) -> FixRemark {
    let source = match opinion.public.stance {
        Stance::Opposes if opinion.is_wrong => phrase!(
            "A model ({}) advises against this fix, but its finding is marked as wrong",
            opinion.model
        ),
        Stance::Suggests if opinion.is_wrong => phrase!(
            "A model ({}) suggests this fix, but its finding is marked as wrong",
            opinion.model
        ),
        Stance::Supports if opinion.is_wrong => phrase!(
            "A model ({}) supports this fix, but its finding is marked as wrong",
            opinion.model
        ),
        Stance::Opposes => phrase!("A model ({}) advises against this fix", opinion.model),
        Stance::Suggests => phrase!("A model ({}) suggests this fix", opinion.model),
        Stance::Supports => phrase!("A model ({}) supports this fix", opinion.model),
    };
    let may_read = rights.runs.contains(&opinion.namespace) && (rights.source_code || !opinion.quotes_source);
    let quote = if may_read { opinion.reason.as_str() } else { "" };
    FixRemark {
        kind: RemarkKind::Model,
        source: source.into(),
        time: Some(moment::format(opinion.time)),
        quote: redaction::text(quote, scope).into_owned(),
        object: Some(ResourceRef::new(
            Kind::AIInsight.as_str(),
            &opinion.namespace,
            &opinion.public.run,
        )),
        withheld: !may_read,
        model: Some(opinion.public.clone()),
    }
}

fn outside(kind: RemarkKind) -> Phrase {
    match kind {
        RemarkKind::Note => phrase!("A note outside your namespaces"),
        RemarkKind::Event => phrase!("An Event outside your namespaces"),
        RemarkKind::Job => phrase!("A Job outside your namespaces"),
        RemarkKind::InitContainer => phrase!("An init container outside your namespaces"),
        RemarkKind::Log => phrase!("A log line outside your namespaces"),
        RemarkKind::Model | RemarkKind::Deploy | RemarkKind::Other => phrase!("A remark outside your namespaces"),
    }
}
