// Takes files from the buttons and from drag and drop, and shows the progress of their uploads.
import { askToReplace } from "./dialogs.js";
import { byId, element, fill } from "./dom.js";
import { chosenItems, droppedItems } from "./dropped.js";
import { count, explanation, shownName, size } from "./format.js";
import { reported } from "./messages.js";
import { encoded, join, nameOf } from "./paths.js";
import { UploadQueue } from "./upload_queue.js";

const FAILURES_SHOWN = 10;
let directory = null, queue = null;

// Sets the folder that receives uploads. null: the page accepts none.
export function acceptUploads(path) {
  directory = path;
}

async function confirmReplacing(path, target, hasMore) {
  const choices = { Replace: { replace: true },
    ...hasMore && { "Replace all": { replace: true, forAll: true }, "Skip all": { replace: false, forAll: true } } };
  return await askToReplace(nameOf(path), target, choices, "Skip") ?? { replace: false };
}

function showProgress() {
  const { totals, failed, isIdle } = queue, running = [...queue.running].filter((job) => job.file);
  const sent = totals.endedBytes + running.reduce((sum, job) => sum + job.sent, 0);
  const parts = [`${queue.isCancelled ? "Cancelled. " : ""}${totals.stored} of ${count(totals.files, "file")} uploaded`,
    !isIdle && `${size(sent)} of ${size(totals.bytes)}`, totals.skipped > 0 && `${totals.skipped} skipped`,
    failed.length > 0 && `${failed.length} failed`];
  byId("uploads").hidden = false;
  byId("upload-summary").textContent = parts.filter(Boolean).join(", ");
  Object.assign(byId("upload-progress"), { max: totals.bytes || 1, value: sent, hidden: isIdle });
  byId("upload-retry").hidden = !isIdle || failed.length === 0;
  byId("upload-end").textContent = isIdle ? "Close" : "Cancel";
  fill(byId("upload-list"),
    running.map((job) => element("li", { className: "line" }, shownName(nameOf(job.path)),
      element("small", {}, `${size(job.sent)} of ${size(job.file.size)}`))),
    failed.slice(0, FAILURES_SHOWN).map((job) =>
      element("li", {}, shownName(job.path), element("p", { className: "bad" }, explanation(job.error)))));
  if (isIdle) dispatchEvent(new Event("changed"));
}

// Failures stay in view until the user closes them or tries again.
function enqueue(jobs) {
  if (jobs.length === 0) return;
  if (!queue || queue.isCancelled || (queue.isIdle && queue.failed.length === 0))
    queue = new UploadQueue(confirmReplacing, () => queue && showProgress());
  queue.add(jobs);
}

const jobsIn = (folder, items) => items.map(({ names, file }) => ({ path: join(folder, names.map(encoded).join("/")), file }));

export function prepareUploads() {
  for (const [opener, input] of [["upload-files", byId("file-input")], ["upload-folder", byId("folder-input")]]) {
    byId(opener).onclick = () => input.click();
    input.onchange = () => {
      if (directory) enqueue(jobsIn(directory, chosenItems(input.files)));
      input.value = "";
    };
  }
  byId("upload-end").onclick = () => {
    if (!queue.isIdle) return queue.cancel();
    queue = null;
    return byId("uploads").toggleAttribute("hidden", true);
  };
  byId("upload-retry").onclick = () => {
    const { failed } = queue;
    queue = null;
    enqueue(failed);
  };
  // Without these handlers, the browser would leave the page to show a dropped file. A picture from the grid is no upload.
  let isOwnDrag = false;
  const highlight = (isOn) => document.body.classList.toggle("dragging", isOn);
  addEventListener("dragstart", () => { isOwnDrag = true; });
  addEventListener("dragend", () => { isOwnDrag = false; });
  addEventListener("dragleave", () => highlight(false));
  addEventListener("dragover", (event) => {
    event.preventDefault();
    event.dataTransfer.dropEffect = highlight(Boolean(directory) && !isOwnDrag) ? "copy" : "none";
  });
  addEventListener("drop", (event) => {
    event.preventDefault();
    highlight(false);
    const folder = directory;
    if (folder && !isOwnDrag) reported(async () => enqueue(jobsIn(folder, await droppedItems(event.dataTransfer))))();
  });
  addEventListener("beforeunload", (event) => !queue || queue.isIdle || event.preventDefault());
}
