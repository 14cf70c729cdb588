// The page for files: signs in, and shows what the address asks for.
import { byId, element, fill, press } from "./dom.js";
import { shownName, visible } from "./format.js";
import { showListing } from "./listing.js";
import { showTrouble } from "./messages.js";
import { decoded, nameOf, parentOf } from "./paths.js";
import { address, folderAddress, route } from "./route.js";
import { requireSession, session } from "./session.js";
import { showTrash } from "./trash.js";
import { acceptUploads, prepareUploads } from "./uploads.js";
import { showViewer } from "./viewer.js";

function prepareTheme() {
  const system = matchMedia("(prefers-color-scheme: dark)"), { classList } = document.documentElement;
  const setDark = (isDark) => press("dark", classList.toggle("dark", isDark));
  system.onchange = () => setDark(system.matches);
  byId("dark").onclick = () => {
    const isDark = !classList.contains("dark");
    setDark(isDark);
    if (isDark === system.matches) localStorage.removeItem("gfs dark");
    else localStorage.setItem("gfs dark", isDark);
  };
  setDark((localStorage.getItem("gfs dark") ?? String(system.matches)) === "true");
}

// Links to the folders above the path, up to the session's home.
function showTrail(path) {
  const label = (one) => one === "/" ? "All files" : shownName(nameOf(one)), trail = [label(path)];
  for (let above = path; above.length > session.home.length;) {
    above = parentOf(above);
    trail.unshift(element("a", { href: folderAddress(above) }, label(above)), element("span", { className: "faint" }, " / "));
  }
  const hadFocus = byId("folder").contains(document.activeElement) && document.activeElement.tagName === "A";
  fill(byId("trail"), trail);
  if (hadFocus) byId("trail").focus();
  document.title = `${visible(decoded(nameOf(path))) || "All files"} – gfs`;
}

function showFolder(path, signal) {
  const { trash, descending, grid } = route();
  for (const [name, isCurrent] of [["files", !trash], ["trash", Boolean(trash)]]) {
    byId(`to-${name}`).href = address({ path, descending, grid, trash: name === "trash" });
    byId(`to-${name}`).setAttribute("aria-current", isCurrent);
    byId(`${name}-view`).hidden = !isCurrent;
  }
  showTrouble(null);
  showTrail(path);
  acceptUploads(null);
  (trash ? showTrash : showListing)(path, signal);
}

let folder = new AbortController(), viewer = new AbortController(), shown;

// The folder stays as it is while the viewer opens and closes.
function navigate() {
  const { open, ...rest } = route(), path = typeof rest.path === "string" ? rest.path : session.home;
  if (shown !== address(rest)) {
    shown = address(rest);
    folder.abort();
    folder = new AbortController();
    showFolder(path, folder.signal);
  }
  viewer.abort();
  viewer = new AbortController();
  showViewer(path, typeof open === "string" ? open : "", viewer.signal);
}

prepareTheme();
await requireSession();
prepareUploads();
byId("main").hidden = false;
addEventListener("hashchange", navigate);
navigate();
