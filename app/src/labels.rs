//! The words of the pages for values of the API, for the scripts in `app/js/`.

use crate::components::text::format::action_label;
use wasm_bindgen::prelude::wasm_bindgen;

/// Returns the label of an action type, such as `ResizePVC`.
#[wasm_bindgen(js_name = actionLabel)]
pub fn action(kind: &str) -> String {
    action_label(kind)
}
