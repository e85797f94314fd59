//! The masking of texts and objects.

mod assignments;
mod continuations;
mod credentials;
mod files;
mod markup;
mod names;
mod objects;
mod pairs;
mod policy;
mod private_keys;
mod tokens;
mod variables;
