//! The masking of texts and objects.

mod assignments;
mod continuations;
mod credentials;
mod files;
mod markup;
mod names;
mod objects;
mod pairs;
mod pieces;
mod policy;
mod private_keys;
mod source;
mod stack_traces;
mod tokens;
mod unmasked;
mod variables;
