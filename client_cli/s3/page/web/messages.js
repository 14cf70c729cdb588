// Tells the user of lasting trouble at the top of the page, and of the result of an action at the bottom.
import { button, byId, element, fill } from "./dom.js";
import { explanation } from "./format.js";

const SHOWN_MS = 15000;
let timer;

// Unchanged text is not replaced, so that a screen reader does not repeat it.
export function showProblem(target, problem) {
  const next = element("span", {}, problem && explanation(problem));
  if (next.textContent !== target.textContent) fill(target, next);
  target.hidden = !problem;
}

export const showTrouble = (problem) => showProblem(byId("trouble"), problem);

export function clearNotice() {
  clearTimeout(timer);
  fill(byId("notice"));
}

// A failure stays until it is dismissed.
export function notify(content, { isFailure = false, action } = {}) {
  clearNotice();
  byId("notice").className = isFailure ? "bad" : "";
  fill(byId("notice"), element("span", {}, content), action, button("Dismiss", clearNotice));
  if (!isFailure) timer = setTimeout(clearNotice, SHOWN_MS);
}

// Wraps an action of the user: it reports a failure, and has the page show the result.
export const reported = (action) => async (...values) => {
  clearNotice();
  try {
    await action(...values);
  } catch (error) {
    notify(explanation(error), { isFailure: true });
  }
  dispatchEvent(new Event("changed"));
};
