// How the page shows an entry. Web pages and drawings are only ever shown as their source text.

const PICTURES = /^image\/(avif|bmp|gif|jpeg|png|webp|x-icon)$/;
const TEXTS = new Set(("c cc cfg conf cpp css csv err go h htm html ini java js json jsonl log md ndjson out py rs sh sql " +
  "srt svg toml tsv txt vtt xml yaml yml").split(" "));

export const extensionOf = (name) => /.\.([a-z0-9]+)$/i.exec(name)?.[1].toLowerCase() ?? "";
export const isLogName = (name) => /\.(log(\.\d+)?|jsonl|ndjson|out|err)$/i.test(name);

// "directory", "picture", "video", "audio", "text" or "other"
export function kindOf({ name, type }) {
  if (type === "directory") return type;
  if (PICTURES.test(type)) return "picture";
  if (/^(video|audio)\//.test(type)) return type.split("/")[0];
  return !extensionOf(name) || TEXTS.has(extensionOf(name)) || isLogName(name) ? "text" : "other";
}
