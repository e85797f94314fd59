// Behaviour of the pages that needs no Rust: it clicks links and buttons, and calls the REST API.
// scripts/bundle.sh combines these files into one.
import "./answers.js";
import "./copy.js";
import "./editor.js";
import "./focus.js";
import "./history.js";
import "./hydrate.js";
import "./menus.js";
import "./notifications.js";
import "./readout.js";
import "./selection.js";
import "./session.js";
import "./shortcuts.js";
import "./suggestions.js";
import "./unsent.js";
