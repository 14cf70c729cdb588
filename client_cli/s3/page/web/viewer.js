// The dialog that shows one file: a picture, a video, audio or text.
import { download } from "./actions.js";
import { get } from "./api.js";
import { byId, element, fill } from "./dom.js";
import { date, shownName, size } from "./format.js";
import { isLogName, kindOf } from "./kinds.js";
import { showProblem } from "./messages.js";
import { join } from "./paths.js";
import { go, leaveViewer, route } from "./route.js";
import { textView } from "./text_view.js";

const PAGES_SEARCHED = 20;
const INCOMPLETE = { message: "a program is still writing this file", advice: "It may be incomplete." };
const UNPLAYABLE = { message: "the browser cannot show this file", advice: "Download it instead." };

const onProblem = (problem) => problem?.name === "AbortError" || showProblem(byId("viewer-trouble"), problem);

// Opens the nearest picture in this direction, also on another page of the folder.
async function step(directory, name, isForward, signal) {
  const descending = isForward === Boolean(route().descending);
  let from = descending ? name : `${name}%00`;
  for (let pages = 0; from && pages < PAGES_SEARCHED; ++pages) {
    const page = await get("list", { path: directory, from, descending }, signal);
    const found = page.entries.find((entry) => kindOf(entry) === "picture");
    if (found) return go({ open: found.name }, { replace: true });
    from = page.next;
  }
  return onProblem({ message: from ? "there is no picture nearby" : `this is the ${isForward ? "last" : "first"} picture` });
}

function showText(path, entry, isAtEnd, signal) {
  const own = new AbortController();
  signal.addEventListener("abort", () => own.abort());
  const jump = Object.assign(byId("viewer-jump"), { textContent: `Show the ${isAtEnd ? "start" : "end"}` });
  jump.onclick = () => {
    own.abort();
    showText(path, entry, !isAtEnd, signal);
  };
  const onRange = (text, isWhole) => {
    byId("viewer-about").textContent = text;
    jump.hidden = isWhole;
  };
  const view = textView(path, isAtEnd, { onRange, onProblem, signal: own.signal });
  fill(byId("viewer-content"), view);
  view.focus();
}

async function load(path, signal) {
  const entry = await get("entry", { path }, signal), kind = kindOf(entry);
  for (const id of ["viewer-previous", "viewer-next"]) byId(id).hidden = kind !== "picture";
  byId("viewer-about").textContent = `${size(entry.size ?? 0)}, modified ${date(entry.mtime_ms)}`;
  if (kind === "text") return showText(path, entry, entry.is_log || isLogName(entry.name), signal);
  if (kind === "other" || kind === "directory") return onProblem(UNPLAYABLE);
  const media = kind === "picture" ? element("img", { alt: "" }) : element(kind, { controls: true, autoplay: true });
  // The element does not tell why it has failed, so the gateway is asked.
  media.onerror = () => get("entry", { path }, signal).then(() => UNPLAYABLE, (error) => error).then(onProblem);
  media.src = entry.link;
  signal.addEventListener("abort", () => {
    media.onerror = null;
    media.removeAttribute("src");
    media.load?.();  // ends the download
  });
  fill(byId("viewer-content"), media);
  if (kind !== "picture") media.focus();
  return onProblem(entry.is_incomplete ? INCOMPLETE : null);
}

export function showViewer(directory, name, signal) {
  const viewer = byId("viewer");
  fill(byId("viewer-content"));
  if (!name) return viewer.close();
  const path = join(directory, name);
  fill(byId("viewer-name"), shownName(name));
  fill(byId("viewer-about"));
  onProblem(null);
  byId("viewer-jump").hidden = true;
  byId("viewer-close").onclick = () => viewer.close();
  byId("viewer-download").onclick = () => download(path).catch(onProblem);
  byId("viewer-previous").onclick = () => step(directory, name, false, signal).catch(onProblem);
  byId("viewer-next").onclick = () => step(directory, name, true, signal).catch(onProblem);
  viewer.onkeydown = (event) => {
    const arrow = byId({ ArrowLeft: "viewer-previous", ArrowRight: "viewer-next" }[event.key]);
    if (arrow && !arrow.hidden && !event.altKey) arrow.click();
  };
  viewer.onclose = () => viewer.open || !route().open || leaveViewer();
  if (!viewer.open) {
    for (const id of ["viewer-previous", "viewer-next"]) byId(id).hidden = true;
    viewer.showModal();
  }
  return load(path, signal).catch(onProblem);
}
