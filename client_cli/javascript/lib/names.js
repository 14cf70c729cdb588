// Converts names between bytes and strings without loss. A byte that is not part of valid UTF-8 becomes a lone
// surrogate from U+DC80 to U+DCFF, as with Python's "surrogateescape".
import { isUtf8 } from "node:buffer";

const ESCAPE = 0xdc00;
const ESCAPED = /([\udc80-\udcff])/u; // with the flag u, it does not match half of a pair

export function decodeName(bytes) {
  if (isUtf8(bytes)) return bytes.toString();
  let name = "";
  for (let at = 0; at < bytes.length; ) {
    const size = [1, 2, 3, 4].find((count) => isUtf8(bytes.subarray(at, at + count)));
    name += size ? bytes.toString("utf8", at, at + size) : String.fromCharCode(ESCAPE + bytes[at]);
    at += size ?? 1;
  }
  return name;
}

// Returns a value for a `const char *`. pack() encodes null and ordinary strings.
export function encodeName(name) {
  if (name === null || !ESCAPED.test(name)) return name;
  const bytesOf = (part, i) => (i % 2 === 0 ? Buffer.from(part) : Buffer.of(part.charCodeAt(0) - ESCAPE));
  return Buffer.concat(`${name}\0`.split(ESCAPED).map(bytesOf));
}
