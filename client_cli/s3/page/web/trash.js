// The items that were deleted from a folder and the folders below it.
import { get, post } from "./api.js";
import { askName } from "./dialogs.js";
import { button, byId, element, fill } from "./dom.js";
import { count, date, explanation, shownName, size, visible } from "./format.js";
import { notify, reported } from "./messages.js";
import { encoded, join, nameOf, parentOf } from "./paths.js";

const SHOWN = 200;

// A restore never replaces a file, so it asks for another name instead.
export async function restore({ item, until, path }) {
  for (let target = path; ;) {
    let note = "Another file or folder has this name now. Choose a new name.";
    try {
      const { warnings } = await post("restore", { item, until, path: target });
      return notify([shownName(target), " was restored.", warnings.map((text) => ` ${visible(text)}.`)]);
    } catch (error) {
      if (error.code === "Refused") note = `It was not restored: ${visible(error.message)}.`;
      else if (error.code !== "Exists") throw error;
    }
    const name = await askName(["Restore ", shownName(nameOf(path))], "Restore", nameOf(target), note);
    if (!name) return undefined;
    target = join(parentOf(path), name);
  }
}

function row(directory, item) {
  const below = item.path.slice(directory.length).replace(/^\//, "") || nameOf(item.path);
  const about = [item.is_directory && `${count(item.files, "file")}, `, size(item.size),
    `, deleted ${date(item.removed_ms)}, kept until ${date(item.until_ms)}`];
  return element("li", { className: "line" },
    element("span", {}, shownName(below + (item.is_directory ? "/" : "")), element("br"), element("small", {}, about)),
    button("Restore", reported(() => restore(item))));
}

// The master orders the trash by the time of purging, so the latest items are known only at its end.
async function search(path, containing, signal) {
  let latest = [], total = 0;
  for (let next = {}; next;) {
    const part = await get("trash", { path, containing, ...next }, signal);
    latest = [...latest, ...part.items].sort((a, b) => b.removed_ms - a.removed_ms).slice(0, SHOWN);
    total += part.count;
    next = part.next;
    byId("trash-about").textContent = `Searching the trash: ${count(total, "item")} so far.`;
  }
  fill(byId("trash-items"), latest.map((item) => row(path, item)));
  byId("trash-about").textContent = total > SHOWN
    ? `These are the latest ${SHOWN} of ${count(total, "item")}. Search for a name to find an older item.`
    : `The trash has ${count(total, containing ? "matching item" : "item")} from this folder.`;
}

export function showTrash(path, signal) {
  let searching;
  const load = () => {
    searching?.abort();
    searching = new AbortController();
    search(path, encoded(byId("trash-text").value), searching.signal)
      .catch((error) => error.name === "AbortError" || fill(byId("trash-about"), explanation(error)));
  };
  fill(byId("trash-items"));
  byId("trash-about").textContent = "Searching the trash.";
  byId("trash-search").onsubmit = (event) => {
    event.preventDefault();
    load();
  };
  addEventListener("changed", load, { signal });
  signal.addEventListener("abort", () => searching.abort());
  load();
}
