// What the page shows is in the fragment of its address, so that links, reloads and the back button work:
//   path  the folder         from  where its page begins      descending, grid, trash  the view
//   open  the name of the file in the viewer
import { query } from "./paths.js";

export function route() {
  const parts = location.hash.slice(1).split("&").filter(Boolean).map((part) => part.split(/=(.*)/s));
  return Object.fromEntries(parts.map(([name, value]) => [name, value ?? true]));
}

export const address = (values) => `#${query(values)}`;

// The address of another folder in the present view.
export function folderAddress(path) {
  const { descending, grid, trash } = route();
  return address({ path, descending, grid, trash });
}

// `earlier` has the starts of the pages before this one.
export function go(changes, { replace = false, earlier = history.state?.earlier } = {}) {
  const followsFolder = replace ? history.state?.followsFolder : Boolean(changes.open);
  history[replace ? "replaceState" : "pushState"]({ earlier, followsFolder }, "", address({ ...route(), ...changes }));
  dispatchEvent(new Event("hashchange"));
}

// Leaves no entry in the history, so that the back button then leaves the folder.
export function leaveViewer() {
  if (history.state?.followsFolder) history.back();
  else go({ open: "" }, { replace: true });
}
