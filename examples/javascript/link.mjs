// Messages and connections: docs/reference/protocol.md, "Message format" and "Errors and retries".
import { Decoder, Encoder } from "@msgpack/msgpack";
import { Dealer } from "zeromq";

const VERSION = 1;
const REQUEST = 1;
const REPLY = 2;
const CLIENT = 4; // our role
export const EVENT = 5;
export const NOBODY = Buffer.alloc(16);
export const FRAME_MAX = (1 << 20) + (64 << 10);

// The names in base/result.h, by number. A newer server may send others: they are "code <number>" and may have
// happened.
const CODES = (
  "ok invalid_argument not_found already_exists not_empty not_a_directory is_a_directory conflict not_allowed " +
  "wrong_cluster not_formatted unreachable lost_link deadline expired overloaded too_large malformed unknown_kind " +
  "wrong_version not_primary stale_version out_of_order lease_lost missing_data no_space read_only io_error corrupt " +
  "in_use cancelled not_enough_servers unavailable shutting_down refused internal replica_failed sealed " +
  "out_of_sequence suspect record_expired quota_exceeded events_lapsed not_kept"
).split(" ");
const MAY_HAVE_HAPPENED = new Set(
  "lost_link deadline io_error cancelled internal replica_failed record_expired".split(" "),
);

export class GfsError extends Error {
  constructor(code, message) {
    const mayHaveHappened = MAY_HAVE_HAPPENED.has(code) || !CODES.includes(code);
    super(`${code}: ${message} (${mayHaveHappened ? "may have happened" : "did not happen"})`);
    this.code = code;
    this.mayHaveHappened = mayHaveHappened;
  }
}

// Handles, inodes and times have 64 bits, more than a JavaScript number holds: they are decoded to a BigInt if they need
// more than 32. Sizes and offsets are Numbers, always.
const encoder = new Encoder({ useBigInt64: true });
const decoder = new Decoder({ useBigInt64: true });
const SIZES = new Set("size offset length begin bytes used free capacity unpacked chunk_size".split(" "));

// The value with `change(value, name)` in place of each number in it.
function withNumbers(value, change, name) {
  if (typeof value === "number" || typeof value === "bigint") return change(value, name);
  if (Array.isArray(value)) return value.map((one) => withNumbers(one, change, name));
  if (value === null || typeof value !== "object" || ArrayBuffer.isView(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, withNumbers(one, change, key)]));
}

// The encoder would make floats of large Numbers.
const whole = (value) => (Number.isInteger(value) && Math.abs(value) >= 2 ** 32 ? BigInt(value) : value);
const size = (value, name) => (SIZES.has(name) ? Number(value) : value);
export const pack = (body) => Buffer.from(encoder.encode(withNumbers(body, whole)));
export const unpack = (frame) => withNumbers(decoder.decode(frame), size);

// Another address of the node that listens at `address`: some ports further, or with a suffix.
export function neighbour(address, distance, suffix) {
  const tcp = /^(tcp:.*:)(\d+)$/.exec(address);
  return tcp ? tcp[1] + (Number(tcp[2]) + distance) : address + suffix;
}

// One connection to a master or chunkserver, with any number of requests under way. After an error of the connection
// it is closed and not used again, so that a late reply can never be taken for the reply to another request.
export class Link {
  // `options`: more of them for the socket.
  constructor(address, options = {}) {
    this.address = address;
    this.open = true;
    this.lastId = 0;
    this.waiting = new Map(); // by id: {answer, fail}
    this.socket = new Dealer({
      // Without a routing id: servers refuse one that a client chose.
      immediate: true, // queue nothing while there is no connection
      linger: 0,
      sendTimeout: 2000,
      maxMessageSize: FRAME_MAX,
      heartbeatInterval: 2000,
      heartbeatTimeout: 60000, // only whole frames count, and one may be long on a slow link
      tcpMaxRetransmitTimeout: 10000, // a machine that is gone is noticed sooner
      ...options,
    });
    this.socket.events.on("disconnect", () => this.close("lost_link", "the connection broke"));
    this.socket.connect(address);
    this.sending = Promise.resolve(); // a socket takes one message at a time
    this.read().catch((why) => this.close("lost_link", why.message));
  }

  close(code = "cancelled", why = "closed here") {
    if (!this.open) return;
    this.open = false;
    for (const { kind, fail } of this.waiting.values()) fail(new GfsError(code, `${kind} to ${this.address}: ${why}`));
    this.waiting.clear();
    this.socket.close();
  }

  async read() {
    for await (const [envelope, body, payload = Buffer.alloc(0)] of this.socket) {
      const header = unpack(envelope);
      const request = this.waiting.get(Number(header.id));
      if (header.type !== REPLY || !request) continue; // the reply to a request that was given up
      this.waiting.delete(Number(header.id));
      if (header.code) {
        const code = CODES[header.code] ?? `code ${header.code}`;
        request.fail(new GfsError(code, `${request.kind} to ${this.address}: ${header.text}`));
      } else {
        request.answer({ body: unpack(body), payload });
      }
    }
  }

  // The reply's body and payload. GfsError: the server's, or unreachable, lost_link, deadline.
  async ask({ cluster, kind, body, payload, request, ms, ticket }) {
    const id = ++this.lastId;
    const envelope = { v: VERSION, cluster, type: REQUEST, role: CLIENT, kind, id, request, deadline_ms: ms };
    if (ticket) envelope.ticket = ticket;
    const frames = [pack(envelope), pack(body), ...(payload ? [payload] : [])];
    let timer;
    const reply = new Promise((answer, fail) => {
      this.waiting.set(id, { kind, answer, fail });
      const late = () => fail(new GfsError("deadline", `${kind} to ${this.address}: no answer within ${ms} ms`));
      timer = setTimeout(late, ms);
    });
    reply.catch(() => {});
    try {
      this.sending = this.sending.catch(() => {}).then(() => this.socket.send(frames));
      await this.sending.catch(() => this.close("unreachable", "no connection"));
      return await reply;
    } finally {
      clearTimeout(timer);
      this.waiting.delete(id);
    }
  }
}
