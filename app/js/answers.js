// Moves the focus to the answer to a form, which can be out of sight or in a closed section.
import { onUpdate } from "./drafts.js";

/** The answer follows its event at once, unless its section has to be loaded again. */
const ANSWER_TIMEOUT_MS = 3000;

/** @type {{ find: () => Element | null | undefined, until: number } | undefined} */
let awaited;

/** @param {Event} event */
function expectAnswer({ target: form, type }) {
  if (!(form instanceof HTMLFormElement)) return;
  const active = document.activeElement;
  // The user has gone on to another field.
  if (active !== document.body && !form.contains(active)) return;
  const bar = form.closest(".acts")?.querySelector(".outcome");
  // After a refusal of an operation, the focus stays in its form, beside the message.
  const ofBar = type === "opsdeck-saved" ? bar : undefined;
  const find = () => form.querySelector(".question") ?? ofBar ?? document.querySelector("[data-answer]");
  awaited = { find, until: Date.now() + ANSWER_TIMEOUT_MS };
  requestAnimationFrame(reveal);
}

function reveal() {
  const answer = awaited && Date.now() < awaited.until && awaited.find();
  if (!(answer instanceof HTMLElement)) return;
  awaited = undefined;
  for (let section = answer.closest("details"); section; section = section.parentElement?.closest("details") ?? null) section.open = true;
  answer.focus();
}

onUpdate(reveal);
addEventListener(
  "submit",
  ({ target }) => {
    awaited = undefined;
    // A live update can remove the form, and its events then reach no other element.
    for (const type of ["opsdeck-saved", "opsdeck-refused"]) target?.addEventListener(type, expectAnswer);
  },
  { capture: true },
);
