//! Runs `wasm-bindgen --target web`. That command also compiles a web server and an HTTP client for
//! its test runner, which takes most of the time of its installation.

#![forbid(unsafe_code)]

use std::{env, error::Error};
use wasm_bindgen_cli_support::Bindgen;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let [input, folder, names] = arguments.as_slice() else {
        return Err("usage: opsdeck-bindgen INPUT.wasm FOLDER keep-names|remove-names".into());
    };
    Ok(Bindgen::new()
        .web(true)?
        .input_path(input)
        .out_name("app")
        .omit_default_module_path(false)
        .demangle(names == "keep-names")
        .remove_name_section(names == "remove-names")
        .generate(folder)?)
}
