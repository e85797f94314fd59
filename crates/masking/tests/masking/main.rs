//! The masking of texts and objects.

mod assignments;
mod continuations;
mod credentials;
mod files;
mod markup;
mod names;
mod objects;
mod policy;
mod tokens;
mod variables;
