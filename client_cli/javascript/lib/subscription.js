// Subscription: records or events as they come, for `for await`.
import { setImmediate } from "node:timers/promises";

import { sizeOf } from "./arguments.js";
import { Readiness, Running, call, forgotten, gfs, takeMessage } from "./library.js";

const IN_A_ROW = 64; // messages to deliver before yielding to the event loop
const LEASE_MS = 30_000; // the default of libgfs
const NOT_RECORDS = "are not records; write records with append()";

class Message {
  #subscription;
  #id;
  constructor(subscription, { id, fields }) {
    this.#subscription = subscription;
    this.#id = id;
    Object.assign(this, fields);
  }
  done() {
    return this.#subscription.settle("done", this.#id);
  }
  async again(delayMs) {
    if (delayMs === undefined) await this.#subscription.settle("again", this.#id);
    else await this.#subscription.settle("againAfter", this.#id, sizeOf(delayMs, "delayMs"));
  }
}

class Record extends Message {
  toString(encoding) {
    return this.data.toString(encoding);
  }
}

class Event extends Message {}

export class Subscription {
  #opening;
  #stream; // once it is open
  #readiness;
  #waiting = new Set(); // functions that wake a next()
  #taken = 0;
  #cut = false;
  #ended = false;
  #closing;
  #closed;
  #signal;
  #running = new Running();
  #leaseMs;
  #whySkipped;
  #unsettled = new Set(); // the ids of the delivered jobs without done() or again(), or that of the latest event
  #settles = false; // it has delivered a job or an event, so it stays open after an abort until its loop ends
  #abandoned; // the timer that closes an aborted subscription whose messages are never settled
  #abort = () => {
    this.stop();
    if (!this.#settles) this.close();
  };

  // `opening` is a promise of the stream. `closed` is called once the subscription has closed.
  constructor(name, opening, { signal, leaseMs, whySkipped = NOT_RECORDS }, closed) {
    this.name = name;
    this.#whySkipped = whySkipped;
    this.#leaseMs = leaseMs || LEASE_MS;
    this.#closed = closed;
    this.#signal = signal;
    this.#opening = opening.then((stream) => {
      this.#stream = stream;
      this.#readiness = new Readiness(stream, () => this.#wake());
      forgotten.register(this, { what: "close", handle: stream, running: this.#running }, this);
      if (this.#ended) gfs().stop(stream);
    });
    this.#opening.catch(() => closed()); // next() reports the error
    if (signal?.aborted) this.close();
    else signal?.addEventListener("abort", this.#abort, { once: true });
  }

  // Resolves when it is open, or stopped or closed meanwhile.
  async ready() {
    if (this.#stream || this.#ended || this.#closing) return;
    const closed = new Promise((resolve) => this.#waiting.add(resolve));
    try {
      await Promise.race([this.#opening, closed]);
    } catch (error) {
      Error.captureStackTrace(error); // include the awaiting callers
      throw error;
    }
  }

  [Symbol.asyncIterator]() {
    return this;
  }

  async next() {
    await this.ready();
    while (!this.#ended && !this.#closing) {
      if (++this.#taken % IN_A_ROW === 0) {
        await setImmediate();
        if (this.#closing) break;
      }
      const message = this.#take();
      if (message) return { value: message, done: false };
      if (!this.#ended) await this.#readable();
    }
    if (this.#signal?.aborted) await this.#endAborted();
    return { value: undefined, done: true };
  }
  // The loop ends here. Jobs that it has left running get one more lease, because they may never be settled.
  async #endAborted() {
    if (this.#unsettled.size === 0) {
      if (this.#settles) await this.close(); // sends the acknowledgements, in case process.exit() follows
    } else if (!this.#closing) {
      this.#abandoned ??= setTimeout(() => this.close(), this.#leaseMs).unref();
    }
    throw this.#signal.reason;
  }
  #take() {
    while (!this.#ended) {
      const message = takeMessage(this.#stream);
      if (!message) return null;
      if (message.what === "event") this.#unsettled.clear();
      if (message.id !== 0) this.#unsettled.add(message.id);
      this.#settles ||= message.id !== 0;
      if (message.what === "event") return new Event(this, message);
      if (message.what === "record") {
        message.fields.cut = this.#cut;
        this.#cut = false;
        return new Record(this, message);
      }
      if (message.what === "cut") this.#cut = true;
      else if (message.what === "unframed") this.#warnOfUnframed(message.fields);
      else this.#ended = true; // the file is gone, or toEnd has reached the end
    }
    return null;
  }
  #warnOfUnframed({ offset, after }) {
    const skipped = `skipped ${after - offset} bytes at offset ${offset} that ${this.#whySkipped}`;
    process.emitWarning(`${this.name}: ${skipped}`, { code: "GFS_UNFRAMED" });
  }
  #readable() {
    this.#readiness.start();
    return new Promise((resolve) => this.#waiting.add(resolve));
  }
  #wake() {
    this.#readiness?.stop();
    for (const resolve of this.#waiting) resolve();
    this.#waiting.clear();
  }

  async settle(what, id, delayMs = 0) {
    if (this.#closing) throw new Error(`${this.name} is closed: it is too late for ${what}()`);
    try {
      await call(what, this.#stream, { offset: id, size: delayMs }, this.#running);
    } finally {
      this.#unsettled.delete(id);
      if (this.#abandoned && this.#unsettled.size === 0) this.close();
    }
  }

  async flush() {
    await this.ready();
    if (this.#stream || this.#closing) await this.settle("flush", 0);
  }

  stop() {
    if (this.#stream && !this.#closing) gfs().stop(this.#stream);
    this.#ended = true;
    this.#wake();
  }

  async return(value) {
    await this.close();
    return { value, done: true };
  }
  close() {
    return (this.#closing ??= this.#close());
  }
  async #close() {
    this.#signal?.removeEventListener("abort", this.#abort);
    clearTimeout(this.#abandoned);
    await null; // lets close() assign #closing first
    this.#wake();
    try {
      await this.#opening;
      forgotten.unregister(this);
      this.#wake();
      await this.#running.over();
      await call("close", this.#stream);
    } catch {
      // It was never open, or the cluster does not answer: the leases of its records will run out.
    }
    this.#closed();
  }
  [Symbol.asyncDispose ?? Symbol.for("nodejs.asyncDispose")]() {
    return this.close();
  }
}
