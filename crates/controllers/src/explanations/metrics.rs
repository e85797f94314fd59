//! Metrics of the questions to the model.

use opsdeck_model::Reply;
use prometheus_client::{
    metrics::{counter::Counter, family::Family},
    registry::Registry,
};

type Counters = Family<[(&'static str, &'static str); 1], Counter>;

#[derive(Clone, Debug, Default)]
pub struct ModelMetrics {
    requests: Counters,
    tokens: Counters,
}

impl ModelMetrics {
    pub fn register(&self, registry: &mut Registry) {
        self.add_requests(0, 0);
        self.add_tokens(0, 0);
        let requests = "Questions to the language model by their result";
        registry.register("model_requests", requests, self.requests.clone());
        registry.register("model_tokens", "Tokens of the language model", self.tokens.clone());
    }

    pub(crate) fn count<T>(&self, reply: &Reply<T>) {
        self.add_requests(reply.answer.is_ok().into(), reply.answer.is_err().into());
        if let Some(usage) = &reply.usage {
            self.add_tokens(usage.input_tokens, usage.output_tokens);
        }
    }

    fn add_requests(&self, answered: u64, failed: u64) {
        for (result, count) in [("answered", answered), ("failed", failed)] {
            self.requests.get_or_create(&[("result", result)]).inc_by(count);
        }
    }

    fn add_tokens(&self, input: u64, output: u64) {
        for (direction, count) in [("input", input), ("output", output)] {
            self.tokens.get_or_create(&[("direction", direction)]).inc_by(count);
        }
    }
}
