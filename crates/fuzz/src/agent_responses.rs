//! The model's response to a coding agent, whose tokens are counted.

use crate::Target;
use opsdeck_code_fixes::relay::Meter;

pub const TARGET: Target = Target {
    name: "agent_responses",
    check,
    seeds,
};

fn check(bytes: &[u8]) {
    for is_stream in [true, false] {
        let [whole, split] = [bytes.len().max(1), 7].map(|size| {
            let mut meter = Meter::new(is_stream);
            bytes.chunks(size).for_each(|chunk| meter.add(chunk));
            meter.finish()
        });
        assert_eq!(whole, split);
    }
}

fn seeds() -> Vec<Vec<u8>> {
    crate::seeds([
        r#"{"usage":{"prompt_tokens":9,"completion_tokens":1,"total_tokens":18446744073709551615}}"#,
        r#"data: {"response":{"usage":{"input_tokens":9,"output_tokens":1,"input_tokens_details":{"cached_tokens":99}}}}"#,
        "data: {\"message\":{\"usage\":{\"cache_read_input_tokens\":9}}}\r\n\r\ndata: {\"usage\":{\"output_tokens\":1}}\n\n",
    ])
}
