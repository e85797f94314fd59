//! The question to a language model, its clients, and the check of its answer.
