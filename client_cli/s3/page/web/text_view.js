// Shows a text file from its start or its end, and follows it as it grows.
import { Problem, send } from "./api.js";
import { element } from "./dom.js";
import { size } from "./format.js";
import { poll } from "./polling.js";

const PERIOD_MS = 1000, SHOWN_BYTES = 1 << 20;

// `onRange` gets a description of the part that is shown, and whether that is the whole file.
export function textView(path, isAtEnd, { onRange, onProblem, signal }) {
  const view = element("pre", { tabIndex: 0, ariaLabel: "Contents of the file" });
  let version, decoder, pieces = [], start, end;

  function restart(offset) {
    view.replaceChildren();
    decoder = new TextDecoder();
    pieces = [];
    start = end = offset;
  }

  function append(bytes) {
    const follows = isAtEnd && view.scrollHeight - view.scrollTop - view.clientHeight < 40;
    const node = view.appendChild(document.createTextNode(decoder.decode(bytes, { stream: true })));
    pieces.push({ node, length: bytes.length });
    end += bytes.length;
    while (isAtEnd && end - start > SHOWN_BYTES) {
      start += pieces[0].length;
      pieces.shift().node.remove();
    }
    if (follows) view.scrollTop = view.scrollHeight;
  }

  // Returns whether more should be read now.
  async function readPiece() {
    const response = await send("GET", "text", { path, offset: end ?? (isAtEnd ? "" : 0) }, { signal });
    const [begin, offset, total] = ["begin", "offset", "size"].map((name) => Number(response.headers.get(`x-gfs-${name}`)));
    const bytes = new Uint8Array(await response.arrayBuffer()), found = response.headers.get("x-gfs-version");
    // The file was replaced or rewritten, or a log has outrun this view.
    if (end !== undefined && (found !== version || offset !== end || (isAtEnd && total - end > SHOWN_BYTES))) {
      end = undefined;
      return true;
    }
    if (end === undefined && bytes.includes(0))
      throw new Problem({ error: "NotText", message: "this file is not text", advice: "Download it instead." });
    if (end === undefined) restart(offset);
    version = found;
    const room = isAtEnd ? bytes.length : start + SHOWN_BYTES - end;
    if (bytes.length > 0 && room > 0) append(bytes.subarray(0, room));
    const isWhole = start === begin && end === total;
    const kept = size(total - begin);
    onRange(isWhole ? kept : `The ${isAtEnd ? "last" : "first"} ${size(end - start)} of ${kept}`, isWhole);
    if (!isAtEnd && end < total && end - start >= SHOWN_BYTES) polling.abort();
    return end < total && !polling.signal.aborted;
  }

  const polling = new AbortController();
  const report = (error) => {
    if (error?.code === "NotText") polling.abort();
    onProblem(error);
  };
  signal.addEventListener("abort", () => polling.abort());
  const again = poll(async () => await readPiece() && again(), report, PERIOD_MS, polling.signal);
  return view;
}
