// Paths and names stay percent-encoded until they are shown, because they need not be UTF-8.

export const encoded = (name) => encodeURIComponent(name.toWellFormed?.() ?? name);
export const join = (directory, name) => `${directory === "/" ? "" : directory}/${name}`;
export const parentOf = (path) => path.slice(0, path.lastIndexOf("/")) || "/";
export const nameOf = (path) => path.slice(path.lastIndexOf("/") + 1);

export function decoded(text) {
  const bytes = (run) => Uint8Array.from(run.slice(1).split("%"), (hex) => parseInt(hex, 16));
  return text.replace(/(%[0-9a-f]{2})+/gi, (run) => new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes(run)));
}

// The values must be encoded already. `true` gives only the name, and an empty value is left out. A value that was typed
// into the address can contain `#`, which would cut a request's path short.
export const query = (values) => Object.entries(values).filter(([, value]) => value || value === 0)
  .map(([name, value]) => value === true ? name : `${name}=${value}`).join("&").replaceAll("#", "%23");
