// Questions to the user.
import { button, element } from "./dom.js";
import { date, shownName, size } from "./format.js";
import { decoded, encoded } from "./paths.js";

// `choices` maps labels to values. Returns the chosen value, or undefined after Cancel. The first choice is the default,
// unless it is dangerous.
export function ask(title, content, choices = {}, { isDangerous = false, cancel = "Cancel" } = {}) {
  return new Promise((resolve) => {
    let chosen;
    const buttons = Object.entries(choices).map(([label, value]) =>
      element("button", { className: isDangerous ? "danger" : "", onclick: () => { chosen = value; } }, label));
    const leave = button(cancel, () => {
      chosen = undefined;
      dialog.close();
    }, { autofocus: isDangerous });
    const heading = element("h2", {}, title);
    const form = element("form", { method: "dialog" }, heading, content, element("div", { className: "tools" }, buttons, leave));
    const dialog = element("dialog", { className: "question", ariaLabel: heading.textContent }, form);
    dialog.oncancel = () => { chosen = undefined; };
    const cancelDialog = () => leave.click();
    addEventListener("popstate", cancelDialog);
    dialog.onclose = () => {
      removeEventListener("popstate", cancelDialog);
      dialog.remove();
      resolve(chosen);
    };
    document.body.append(dialog);
    dialog.showModal();
  });
}

// Returns an encoded name, or undefined if the user cancels or keeps the name `before`.
export async function askName(title, label, before = "", note = "") {
  const input = element("input", { value: decoded(before), required: true, maxLength: 255, ariaLabel: "Name",
    pattern: "[^\\/]+", title: "A name cannot contain a slash.", autocapitalize: "none" });
  const shown = input.value;
  const answer = ask(title, [note && element("p", {}, note), input], { [label]: true });
  input.setSelectionRange(0, shown.lastIndexOf(".") > 0 ? shown.lastIndexOf(".") : shown.length);
  return await answer && input.value !== shown ? encoded(input.value) : undefined;
}

export const HARD_LINKED = "It will not go to the trash, because its contents stay under another name (a hard link).";

// `target` is the gateway's description of the file that is in the way.
export function askToReplace(path, target, choices, cancel) {
  const fate = target.has_trash ? "It will go to the trash."
    : target.is_hard_linked ? HARD_LINKED : "This folder has no trash, so its contents will be lost.";
  const text = `A file with this name exists. It has ${size(target.size)}, and is from ${date(target.mtime_ms)}. ${fate}`;
  return ask(["Replace ", shownName(path), "?"], element("p", {}, text), choices, { isDangerous: true, cancel });
}
