// One page of a folder, as a list or as a grid. It follows the changes of the folder.
import { chooseAction, createFolder, download } from "./actions.js";
import { get, send } from "./api.js";
import { button, byId, element, press } from "./dom.js";
import { date, shownName, size, visible } from "./format.js";
import { extensionOf, kindOf } from "./kinds.js";
import { reported, showTrouble } from "./messages.js";
import { decoded, encoded, join, nameOf, parentOf } from "./paths.js";
import { poll } from "./polling.js";
import { address, folderAddress, go, route } from "./route.js";
import { acceptUploads } from "./uploads.js";

const PERIOD_MS = 2000;

// The folder that was shown last, and how far the folders were scrolled when the user left them.
let lastPath;
const scrolled = new Map();
history.scrollRestoration = "manual";  // the browser would scroll before the rows are there

function row(directory, entry, isWritable) {
  const path = join(directory, entry.name), kind = kindOf(entry), isDirectory = kind === "directory";
  const picture = kind === "picture" && route().grid
    ? element("img", { className: "picture", loading: "lazy", alt: "", src: entry.link })
    : element("span", { className: "picture", ariaHidden: "true" },
      isDirectory ? "Folder" : extensionOf(entry.name).slice(0, 8).toUpperCase() || "File");
  const link = element("a", { href: isDirectory ? folderAddress(path) : address({ ...route(), open: entry.name }) },
    picture, element("span", { className: "name" }, shownName(entry.name + (isDirectory ? "/" : ""))));
  link.onclick = (event) => {
    if (isDirectory || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    if (kind === "other") reported(download)(path);
    else go({ open: entry.name });
  };
  const more = button("⋯", reported(() => chooseAction(path, entry, isWritable)),
    { className: "more", ariaLabel: `Actions for ${visible(decoded(entry.name))}`, hidden: isDirectory && !isWritable });
  return element("li", { className: isDirectory ? "line directory" : "line" }, link,
    element("small", {}, !isDirectory && size(entry.size)), element("time", { className: "optional" }, date(entry.mtime_ms)),
    more);
}

// Rows that have not changed stay, with their pictures and the focus. `before` and the result map entries to rows.
function showRows(directory, { entries, is_writable: isWritable }, before) {
  const rows = new Map(entries.map((entry) => {
    const key = JSON.stringify([entry, isWritable]).replace(/&token=[^&]*/, "");
    const kept = before.get(key), picture = kept?.querySelector("img");
    if (picture && picture.naturalWidth === 0 && !picture.src.endsWith(entry.link)) picture.src = entry.link;
    return [key, kept ?? row(directory, entry, isWritable)];
  }));
  const list = byId("entries"), wanted = new Set(rows.values());
  const focused = [...list.children].findIndex((one) => one.contains(document.activeElement));
  for (const one of [...list.children]) if (!wanted.has(one)) one.remove();
  [...wanted].forEach((one, i) => one === list.children[i] || list.insertBefore(one, list.children[i] ?? null));
  if (focused >= 0 && !list.contains(document.activeElement))
    (list.children[focused] ?? list.lastChild)?.querySelector("a").focus();
  return rows;
}

// The master has no page numbers, so each entry of the browser's history keeps the starts of the pages before it.
function showPager(next) {
  const { from = "", descending } = route(), earlier = history.state?.earlier ?? [];
  const turn = (start, before) => {
    go({ from: start }, { earlier: before });
    scrollTo(0, 0);
  };
  const offer = (id, isEnabled, onclick) => Object.assign(byId(id), { disabled: !isEnabled, onclick });
  offer("first", from, () => turn("", []));
  offer("previous", earlier.length > 0, () => turn(earlier.at(-1), earlier.slice(0, -1)));
  offer("next", next, () => turn(next, [...earlier, from]));
  byId("pager").hidden = !from && !next;
  byId("pager").onsubmit = (event) => {
    event.preventDefault();
    // No byte of UTF-8 is 0xff, so this includes all names that begin with the text.
    turn(encoded(byId("start").value) + (descending ? "%FF" : ""), []);
    byId("pager").reset();
  };
}

function showTools(path, isWritable) {
  byId("writing").hidden = !isWritable;
  byId("hint").textContent = isWritable ? "You can also drop files and folders here." : "This folder is read-only for you.";
  byId("new-folder").onclick = reported(() => createFolder(path));
  acceptUploads(isWritable ? path : null);
}

// A link from the cluster's page can name a file.
async function openIfFile(path, signal) {
  const target = await get("target", { path }, signal);
  if (target.is_file) go({ path: parentOf(path), open: nameOf(path) }, { replace: true });
}

export function showListing(path, signal) {
  let isNewFolder = path !== lastPath;
  if (isNewFolder) {
    scrolled.set(lastPath, scrollY);
    byId("writing").hidden = byId("pager").hidden = true;
    byId("hint").textContent = "";
    lastPath = path;
  }
  const { from, descending, grid } = route();
  press("as-grid", Boolean(grid));
  press("descending", Boolean(descending));
  byId("as-grid").onclick = () => go({ grid: !grid }, { replace: true });
  byId("descending").onclick = () => go({ descending: !descending, from: "" }, { earlier: [] });
  byId("entries").className = grid ? "grid" : "";
  byId("nothing").textContent = "";
  let etag = "", rows = showRows(path, { entries: [] }, new Map());
  acceptUploads(null);
  async function load() {
    try {
      const response = await send("GET", "list", { path, from, descending }, { signal, headers: { "if-none-match": etag } });
      if (response.status === 304) return;
      const page = await response.json();
      etag = response.headers.get("etag");
      rows = showRows(path, page, rows);
      byId("nothing").textContent = page.entries.length > 0 ? ""
        : page.next ? "This page has only entries that are not shown, such as symbolic links."
        : from ? "There are no further entries." : "This folder is empty.";
      showPager(page.next);
      showTools(path, page.is_writable);
      if (isNewFolder) scrollTo(0, scrolled.get(path) ?? 0);
      isNewFolder = false;
    } catch (error) {
      if (error.code !== "Missing" && error.code !== "AccessDenied") throw error;
      etag = "";
      rows = showRows(path, { entries: [] }, rows);
      showTools(path, false);
      byId("hint").textContent = "";
      if (error.code === "Missing") await openIfFile(path, signal).catch(() => {});
      throw error;
    }
  }
  addEventListener("changed", poll(load, showTrouble, PERIOD_MS, signal), { signal });
}
