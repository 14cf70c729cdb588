// Turns dropped or chosen files and folders into a list of { names, file }, with each folder before its contents.
// `names` is the relative path, and a folder has no file.

const later = (call) => new Promise((resolve, reject) => call(resolve, reject));

async function collect(entry, above, found) {
  const names = [...above, entry.name];
  found.push({ names, file: entry.isFile ? await later(entry.file.bind(entry)) : null });
  if (entry.isFile) return;
  const reader = entry.createReader();
  // Each call returns only a part of the folder.
  for (let part; (part = await later(reader.readEntries.bind(reader))).length > 0;) {
    for (const child of part) await collect(child, names, found);
  }
}

export async function droppedItems(transfer) {
  // The transfer is valid only until the first wait.
  const dropped = [...transfer.items].filter((item) => item.kind === "file")
    .map((item) => [item.webkitGetAsEntry(), item.getAsFile()]);
  const found = [];
  for (const [entry, file] of dropped) {
    if (entry) await collect(entry, [], found);
    else found.push({ names: [file.name], file });
  }
  return found;
}

export function chosenItems(files) {
  const found = new Map();
  for (const file of files) {
    const names = (file.webkitRelativePath || file.name).split("/");
    for (let depth = 1; depth <= names.length; ++depth) {
      const start = names.slice(0, depth);
      found.set(start.join("/"), { names: start, file: depth === names.length ? file : null });
    }
  }
  return [...found.values()];
}
