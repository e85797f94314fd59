//! Finds the first reaction of a person to an incident.

use crate::{
    approvals::evaluate::AUTO_APPROVER,
    fixes::signature,
    incidents::record::{annotations, responses},
    notifications::reminder::Inputs,
};
use jiff::Timestamp;
use opsdeck_api::incident::CommentKind;
use opsdeck_resources::{Issue, moment};

pub(super) fn first(issue: &Issue, inputs: &Inputs<'_>) -> Option<Timestamp> {
    let annotated = annotations::reaction_times(issue);
    // An acknowledgement by kubectl can lack its time.
    let acknowledged = responses::is_acknowledged(issue).then_some(inputs.now);
    // The question of another team must not keep a missed deadline from paging the owner.
    let comments = (annotations::comments(issue).into_iter()).filter(|it| it.kind != CommentKind::Commenter);
    let commented = comments.filter_map(|comment| moment::parse(&comment.at));
    let statuses = inputs.requests.iter().filter_map(|request| request.status.as_ref());
    let votes = statuses.flat_map(|status| &status.decisions);
    let voted = votes
        .filter(|vote| vote.approver != AUTO_APPROVER)
        .filter_map(|vote| vote.timestamp.as_ref()?.parse());
    let fixes = inputs.plans.iter().filter_map(|plan| signature::unverified(plan));
    let proposed = fixes.filter_map(|fix| fix.proposal.origin.person().map(|_| fix.proposed_at));
    let times = annotated.chain(acknowledged).chain(commented);
    times.chain(voted).chain(proposed).min()
}
