// Sends the forms that only the server renders, so that a failed request leaves them on the page.
import { TIMEOUT_MS, element, tr } from "./dom.js";
import { drafts, forms, isEditor, keyOf, save, sending } from "./drafts.js";

/** Longer than the longest write of the server. */
const WRITE_TIMEOUT_MS = 30_000;

const editor = () => forms().find(isEditor);
const fields = (form, button) => new URLSearchParams(new FormData(form, button));

function record() {
  drafts.set(keyOf(editor()), { fields: {}, title: "", posted: fields(editor()).toString() });
  save();
}

/** After a success, the response names the next page, whose fragment a redirect would lose. */
function post(body, timeout) {
  const headers = { "X-Opsdeck-Script": "true" };
  return fetch(location.href, { method: "POST", headers, body, signal: AbortSignal.timeout(timeout) });
}

const parse = async (response) => new DOMParser().parseFromString(await response.text(), "text/html");

function notify(className, text) {
  editor().querySelector("[data-answer]")?.remove();
  const notice = element(`<div class="${className}" role="alert" tabindex="-1" data-answer></div>`);
  notice.append(text);
  editor().prepend(notice);
  notice.focus();
  return notice;
}

function refuse(status) {
  const messages = {
    0: tr("Result unknown. ") + tr("The server did not respond. Check the current state before you try again."),
    401: tr("Not done. ") + tr("Your session has expired. Your text is kept."),
    429: tr("Not done. ") + tr("Too many requests. Wait a minute, then try again."),
  };
  const notice = notify("notice bad", messages[status] ?? tr("Not done. ") + tr("the server responded with status {}", status));
  if (status !== 401) return;
  const link = element(`<a class="go" href=""></a>`);
  link.append(tr("Sign in again"));
  notice.append(" ", link);
}

/** Returns whether the server has rendered the form again. */
async function send(body) {
  const key = keyOf(editor());
  try {
    const response = await post(body, WRITE_TIMEOUT_MS);
    if (response.status === 204) {
      drafts.delete(key);
      save();
      location.assign(response.headers.get("Location"));
      return false;
    }
    const rendered = [...(await parse(response)).forms].find(isEditor);
    if (rendered) {
      const targets = rendered.querySelectorAll("[autofocus]");
      // Browsers refuse the attribute after the page has loaded.
      for (const target of targets) target.removeAttribute("autofocus");
      editor().replaceWith(rendered);
      hideParameterButtons();
      record();
      targets[0]?.focus();
    } else {
      refuse(response.status);
    }
    sending.delete(key);
    return Boolean(rendered);
  } catch {
    sending.delete(key);
    refuse(0);
    return false;
  }
}

async function showParameters(select, button) {
  const action = select.value;
  const page = await parse(await post(fields(select.form, button), TIMEOUT_MS));
  const findParameters = (field) => field.closest("fieldset").querySelector(".parameters");
  // The user may have selected another action in the meantime.
  if (select.value !== action) return;
  findParameters(select).replaceWith(findParameters(page.getElementById(select.id)));
  record();
}

function hideParameterButtons() {
  for (const button of document.querySelectorAll(".editor .show-parameters")) {
    const select = button.closest("fieldset").querySelector("select");
    // The button does the same without this script, so it is only needed after an error.
    button.hidden = true;
    select.addEventListener("change", () => showParameters(select, button).catch(() => (button.hidden = false)));
  }
}

async function restore(posted) {
  const body = new URLSearchParams(posted);
  body.set("button", "restore");
  // The key of the user may have been replaced since.
  body.set("caller", fields(editor()).get("caller"));
  // Typing into the stored version would replace the draft.
  for (const part of editor().children) part.inert = true;
  if (await send(body)) notify("notice", tr("Your unsent changes are restored. Cancel discards them."));
  else editor().querySelector("[data-answer]").append(" ", tr("Reload the page to get your unsent changes."));
}

if (editor()) {
  let isSending = false;
  hideParameterButtons();
  const posted = drafts.get(keyOf(editor()))?.posted;
  if (posted && !editor().querySelector("[autofocus]")) restore(posted);
  addEventListener("input", ({ target }) => target.form === editor() && record());
  addEventListener("submit", async (event) => {
    if (event.target !== editor()) return;
    event.preventDefault();
    if (isSending) return;
    isSending = true;
    record();
    await send(fields(event.target, event.submitter));
    isSending = false;
  });
  // A draft ends with its tab.
  addEventListener("beforeunload", (event) => {
    const isSignedOut = editor().querySelector('[data-answer] a[href=""]');
    if (drafts.has(keyOf(editor())) && !isSignedOut) event.preventDefault();
  });
}
