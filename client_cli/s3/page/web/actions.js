// What a user can do with one entry: download, share, rename, delete, and fetch earlier contents.
import { get, post } from "./api.js";
import { HARD_LINKED, ask, askName, askToReplace } from "./dialogs.js";
import { button, element } from "./dom.js";
import { count, date, shownName, size } from "./format.js";
import { notify, reported } from "./messages.js";
import { join, nameOf, parentOf } from "./paths.js";
import { session } from "./session.js";
import { restore } from "./trash.js";

const paragraph = (...content) => element("p", {}, content);

// Asks for the file first, so that an error appears on the page instead of in the browser's list of downloads.
export async function download(path) {
  element("a", { href: `${(await get("entry", { path })).link}&download`, download: "" }).click();
}

async function share(path) {
  const name = shownName(nameOf(path));
  const text = "Anyone with the link can read the file with this name until the link expires. Revoking your access key " +
    "ends the link earlier.";
  const seconds = await ask(["Share ", name], paragraph(text),
    { "For an hour": 3600, "For a day": 86400, "For a week": 7 * 86400 });
  if (!seconds) return;
  const { link, until_ms: until } = await get("link", { path, seconds });
  const input = element("input", { value: new URL(link, location.href).href, readOnly: true, ariaLabel: "Link",
    onfocus: () => input.select() });
  const content = [paragraph(`The link expires on ${date(until)}.`), input];
  if (!await ask(["Link to ", name], content, navigator.clipboard ? { Copy: true } : {}, { cancel: "Close" })) return;
  await navigator.clipboard.writeText(input.value);
  notify("The link was copied.");
}

async function showVersions(path) {
  const { versions, older_snapshots: older } = await get("versions", { path });
  const rows = versions.map((one) => element("li", { className: "line" },
    element("span", {}, shownName(one.snapshot), element("br"),
      element("small", {}, `${size(one.size)}, modified ${date(one.mtime_ms)}`)),
    element("a", { href: `${one.link}&download`, download: "" }, "Download")));
  const content = [rows.length > 0 ? element("ul", {}, rows) : paragraph("No snapshot contains this file."),
    older > 0 && paragraph(`${count(older, "older snapshot")} can be read with gfs-cli.`),
    paragraph(element("small", {}, "If the file was replaced, its earlier contents may also be in the trash."))];
  await ask(["Snapshots of ", shownName(nameOf(path))], content, {}, { cancel: "Close" });
}

async function rename(path, entry) {
  const name = await askName(["Rename ", shownName(entry.name)], "Rename", entry.name);
  if (!name) return;
  const to = join(parentOf(path), name), target = await get("target", { path: to });
  const replace = target.is_file && entry.type !== "directory";
  if (replace && !await askToReplace(name, target, { Replace: true })) return;
  await post("rename", { path, to, replace: replace && target.etag });
}

async function remove(path, entry) {
  const name = shownName(entry.name), isDirectory = entry.type === "directory";
  const confirm = (text, label) => ask(["Delete ", name, isDirectory && " with everything in it", "?"], paragraph(text),
    { [label]: true }, { isDangerous: true });
  const target = await get("target", { path }), permanently = target.has_trash === false;
  const warning = target.is_hard_linked ? HARD_LINKED : "This folder has no trash, so you cannot undo this.";
  if (permanently && !await confirm(warning, "Delete permanently")) return;
  if (!permanently && session.is_restricted &&
    !await confirm("It will go to the trash, but your access key cannot restore it.", "Delete")) return;
  const { item, until } = await post("delete", { path, permanently, recursive: isDirectory });
  const action = item && button("Undo", reported(() => restore({ item, until, path })));
  notify([name, item || !permanently ? " was moved to the trash." : " was deleted."], { action });
  if (action) action.focus();
}

export async function createFolder(directory) {
  const name = await askName("New folder", "Create");
  if (name) await post("folder", { path: join(directory, name) });
}

export async function chooseAction(path, entry, isWritable) {
  const isFile = entry.type !== "directory";
  const choices = { ...isFile && { Download: download, Share: share, Snapshots: showVersions },
    ...isWritable && { Rename: rename, Delete: remove } };
  const about = paragraph(isFile && `${size(entry.size)}, `, `${isFile ? "m" : "M"}odified ${date(entry.mtime_ms)}`);
  await (await ask(shownName(entry.name), about, choices))?.(path, entry);
}
