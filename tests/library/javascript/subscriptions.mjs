// follow(), consume() and watch(): how they begin, wait and end.
/* global AbortController */
import assert from "node:assert/strict";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "gfs";

const gfs = new Client();
await gfs.mkdir("/s");

// A loop receives later records, and ends when its file is removed.
await gfs.append("/s/log", "one");
setTimeout(async () => {
  await gfs.append("/s/log", "two");
  await gfs.truncate("/s/log", 0);
  await gfs.append("/s/log", "three");
  await sleep(300);
  await gfs.remove("/s/log");
}, 200);
const seen = [];
for await (const { data, cut } of gfs.follow("/s/log")) seen.push([String(data), cut]);
assert.deepEqual(seen[0], ["one", false]);
assert.deepEqual(seen.at(-1), ["three", true]);

// It can resume at an offset.
const first = await gfs.append("/s/more", "1");
await gfs.append("/s/more", "2");
const all = gfs.follow("/s/more", { offset: first });
const { value: one } = await all.next();
await all.close();
assert.deepEqual(await all.next(), { value: undefined, done: true });
for await (const record of gfs.follow("/s/more", { offset: one.after })) {
  assert.equal(`${record}`, "2");
  break;
}

// An aborted wait ends soon, with the reason.
const begun = performance.now();
await assert.rejects(
  async () => {
    for await (const record of gfs.follow("/s/more", { signal: AbortSignal.timeout(300) })) assert(record);
  },
  { name: "TimeoutError" },
);
assert(performance.now() - begun < 5000);
await assert.rejects(gfs.consume("/s/more", "g", { signal: AbortSignal.abort() }).next(), { name: "AbortError" });
await assert.rejects(gfs.follow("/s/none").next(), { code: "not_found" });

// Each record goes to one worker, and is redelivered unless it is acknowledged.
for (let i = 0; i < 40; ++i) gfs.append("/s/jobs", `job ${i}`);
await gfs.append("/s/jobs", "last");
const done = new Map();
let refused = false;
async function worker() {
  for await (const job of gfs.consume("/s/jobs", "workers")) {
    if (`${job}` === "job 7" && !refused) {
      refused = true;
      await job.again();
      continue;
    }
    done.set(`${job}`, job.tries);
    await job.done();
    if (done.size === 41) await gfs.append("/s/jobs", "stop").then(() => gfs.append("/s/jobs", "stop"));
    if (`${job}` === "stop") break;
  }
}
await Promise.all([worker(), worker()]);
assert.equal(done.size, 42);
assert(refused && done.get("job 7") > 1);

// After an abort, the running job can still be acknowledged, whether the loop waits for it or not.
for (const waits of [true, false]) {
  const queue = `/s/aborted ${waits}`;
  await gfs.append(queue, "running");
  const stop = new AbortController();
  let running;
  await assert.rejects(
    async () => {
      for await (const job of gfs.consume(queue, "g", { signal: stop.signal })) {
        stop.abort();
        running = gfs.append(queue, "later").then(() => job.done());
        if (waits) await running;
      }
    },
    { name: "AbortError" },
  );
  await running;
  const rest = gfs.consume(queue, "g");
  for await (const job of rest) {
    assert.deepEqual([`${job}`, job.tries], ["later", 1]);
    rest.stop();
    await job.done();
  }
  await rest.close();
}

// A job that an aborted loop never settles goes to another worker.
const abandon = new AbortController();
const abandoned = gfs.consume("/s/more", "abandoned", { signal: abandon.signal, leaseMs: 200 });
await abandoned.next();
abandon.abort();
await assert.rejects(abandoned.next(), { name: "AbortError" });
for await (const job of gfs.consume("/s/more", "abandoned")) if (job.tries === 2) break;

// Bytes that are not records cause a warning.
await gfs.put("/s/lines", "a line\n");
const lines = gfs.consume("/s/lines", "g");
const nothing = lines.next();
assert.match((await once(process, "warning"))[0].message, /skipped 7 bytes at offset 0 /);
lines.stop();
assert((await nothing).done);

// A cursor resumes after the last done().
const events = gfs.watch("/s", { cursor: "me" });
await events.ready();
await gfs.put("/s/a", "x");
for await (const event of events) {
  if (event.kind !== "file.created") continue;
  assert.deepEqual([event.path, event.fields.size], ["/s/a", 1]);
  await event.done();
  break;
}
await gfs.put("/s/b", "x");
for await (const event of gfs.watch("/s", { cursor: "me" })) {
  if (event.kind !== "file.created") continue;
  assert.equal(event.path, "/s/b");
  break;
}

// A live event reports an append.
const live = gfs.watch("/s", { kinds: "file.grown", live: true });
await live.ready();
await gfs.append("/s/live", "x");
for await (const event of live) {
  if (event.path !== "/s/live") continue;
  assert.deepEqual([event.fields.index, event.position], [0, event.fields.id]);
  break;
}

// close() ends the loops.
setTimeout(() => gfs.close(), 200);
for await (const record of gfs.follow("/s/more")) assert(record);
assert(gfs.closed);
