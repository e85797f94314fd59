//! The lines that Opsdeck adds to the summary of an alert.

pub(crate) const UNLISTED: &str = "Alertmanager no longer lists this alert.";
pub(crate) const SUPERSEDED: &str = "Opsdeck has ended this alert, because a later run has succeeded.";
pub(crate) const NO_ANOMALY: &str = "Opsdeck has ended this alert, because no further Anomaly has arrived.";
pub(crate) const OUTWEIGHED: &str = "Opsdeck has ended this alert, because the object has recovered.";
pub(crate) const OTHER_CLUSTER_HINT: &str =
    "(If the label cluster means this cluster, add its value to clusterAliases or --cluster-aliases.)";

pub const ALL: [&str; 5] = [UNLISTED, SUPERSEDED, NO_ANOMALY, OUTWEIGHED, OTHER_CLUSTER_HINT];
