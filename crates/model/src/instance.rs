//! Asks a ChatCLI server through `AnalyzeIssue`.

use crate::{
    Error, Question, Said,
    answer::{Unchecked, UncheckedAction},
    reported_usage,
    text::shown_line,
};
use futures_util::future::BoxFuture;
use opsdeck_api::explanation::TokenUsage;
use opsdeck_chatcli::{
    Target, analyze_issue,
    messages::{AnalyzeIssueRequest, AnalyzeIssueResponse},
};
use std::{fmt, sync::Arc};

const MAX_MESSAGE_BYTES: usize = 500;

/// Finds the address and the credentials of the Instance.
#[derive(Clone)]
pub(crate) struct Instance(pub(crate) Arc<dyn Fn() -> BoxFuture<'static, Result<Target, String>> + Send + Sync>);

impl Instance {
    pub(crate) async fn ask(&self, question: &Question) -> Result<Said, Error> {
        let failure = |message: String| Error::Instance(shown_line(&message, MAX_MESSAGE_BYTES));
        let target = self.0().await.map_err(failure)?;
        match analyze_issue(&target, request(question)).await {
            Ok(response) => Ok(said(response)),
            Err(opsdeck_chatcli::Error::Timeout(timeout)) => Err(Error::Timeout(timeout)),
            Err(error) => Err(failure(error.to_string())),
        }
    }
}

impl fmt::Debug for Instance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Instance").finish_non_exhaustive()
    }
}

/// Leaves provider and model to the Instance.
fn request(question: &Question) -> AnalyzeIssueRequest {
    let field = |name: &str| {
        let part = question.parts.iter().find(|part| part.name == name);
        part.map(|part| part.text.clone()).unwrap_or_default()
    };
    AnalyzeIssueRequest {
        issue_name: field("issue_name"),
        namespace: field("namespace"),
        resource_kind: field("resource_kind"),
        resource_name: field("resource_name"),
        signal_type: field("signal_type"),
        severity: field("severity"),
        description: field("description"),
        kubernetes_context: field("kubernetes_context"),
        previous_failure_context: field("previous_failure_context"),
        ..AnalyzeIssueRequest::default()
    }
}

fn said(response: AnalyzeIssueResponse) -> Said {
    let count = |tokens: i32| u64::try_from(tokens).unwrap_or_default();
    let usage = response.usage.and_then(|usage| {
        Some(TokenUsage {
            estimated: usage.estimated,
            ..reported_usage(count(usage.prompt), count(usage.completion))?
        })
    });
    let actions = response.suggested_actions.into_iter().map(|action| UncheckedAction {
        action: action.action,
        params: action.params,
        reason: action.description,
    });
    Said {
        usage,
        bytes: response.analysis.len() + response.recommendations.iter().map(String::len).sum::<usize>(),
        answer: Unchecked {
            analysis: response.analysis,
            recommendations: response.recommendations,
            actions: actions.collect(),
            is_cut: false,
        },
    }
}
