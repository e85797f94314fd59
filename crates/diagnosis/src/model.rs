//! The types that all stages share. Nothing here reads a cluster.

pub(crate) mod access;
pub(crate) mod cause;
pub(crate) mod change;
pub(crate) mod clue;
pub(crate) mod command;
pub(crate) mod decision;
pub(crate) mod evidence;
pub(crate) mod expectation;
pub(crate) mod fix;
mod groups;
pub(crate) mod note;
pub(crate) mod prose;
pub mod quantity;
pub(crate) mod remark;
pub(crate) mod remedy;
pub(crate) mod resource;
pub(crate) mod settings;
pub mod shares;
pub(crate) mod signal;
pub(crate) mod spelling;
pub(crate) mod symptom;
pub(crate) mod text;
pub(crate) mod time;

pub(crate) use self::{
    access::Reopening,
    cause::{Basis, Cause, Depth, Lack, Sight},
    change::{
        Change,
        drift::{Drift, GoodState},
    },
    command::{Command, Verb},
    decision::{Decision, FoldReason, NoRemedyReason, Outcome, WithholdReason},
    evidence::Evidence,
    expectation::{Expectation, Reason},
    fix::Fix,
    groups::Groups,
    remedy::Remedy,
    resource::{ContainerRef, Infrastructure, ResourceRef},
    signal::{Signal, Unit},
    symptom::{Severity, Symptom},
};
