// Each method reaches the right function of libgfs with the right arguments. capabilities.cc tests the details.
import assert from "node:assert/strict";
import * as fs from "node:fs/promises";
import { promisify } from "node:util";
import { Client } from "gfs";

const gfs = new Client();
const text = (path) => gfs.get(path, "utf8");
async function all(subscription, shown = String) {
  const seen = [];
  for await (const one of subscription) seen.push(shown(one));
  return seen;
}
await gfs.mkdir("/k", { recursive: false });
await assert.rejects(gfs.mkdir("/k", { recursive: false }), { code: "already_exists" });

// A confirmed write is in the file, although the stream never ends.
const log = gfs.createWriteStream("/k/log", { flags: "a" });
await promisify(log.write).call(log, "one ");
await Promise.all(["two ", "three ", "four"].map((word) => promisify(log.write).call(log, word)));
assert.equal(await text("/k/log"), "one two three four");
assert.equal(log.bytesWritten, 18);

// Appends go to the end beside other writers, and a file takes one kind.
const other = await gfs.open("/k/log", "a");
await promisify(log.write).call(log, " five");
await other.write(" six");
assert.equal(`${await other.read()}`, "one two three four five six");
await other.close();
await assert.rejects(gfs.append("/k/log", "a record"), { code: "invalid_argument" });

// An open file is an inode, and its calls keep their order.
const file = await gfs.open("/k/file", "a");
await gfs.rename("/k/file", "/k/moved", { replace: false });
await gfs.put("/k/file", "another");
await Promise.all([file.write("0123456789"), file.truncate(4), file.write("x"), file.truncate(6), file.write("y")]);
await assert.rejects(file.write("z", 0), TypeError);
assert.deepEqual([(await file.stat()).size, await text("/k/moved"), await text("/k/file")], [7, "0123x\0y", "another"]);
await file.close();
await assert.rejects(gfs.rename("/k/file", "/k/moved", { replace: false }), { code: "already_exists" });

await gfs.symlink("file", "/k/link");
await gfs.chmod("/k/link", 0o640);
await gfs.chown("/k/link", -1, 34);
await gfs.utime("/k/link", new Date(1234567890123));
const { size, mode, uid, gid, mtimeMs } = await gfs.stat("/k/link", { followLinks: true });
assert.deepEqual([size, mode, uid, gid, mtimeMs], [7, 0o640, null, 34, 1234567890123]);
assert.deepEqual([await gfs.readlink("/k/link"), (await gfs.stat("/k/link")).type], ["file", "link"]);
await assert.rejects(gfs.rmdir("/k/link"), { code: "not_a_directory" });

// Many files, and trees.
await fs.mkdir("up");
await fs.writeFile("up/a", "local");
const items = [
  { path: "/k/many/a", local: "up/a" },
  { path: "/k/many/b", data: "memory" },
  { path: "/k/many/c", data: "" },
];
await gfs.putMany(items, { parents: true });
await gfs.putMany([]);
await assert.rejects(gfs.putMany([{ path: "/k/new", data: "x" }, items[1]], { replace: false }), {
  code: "already_exists",
  failed: ["/k/many/b"],
});
const totals = { files: 3, bytes: 11, unchanged: 0, deleted: 0, skipped: 0, failed: 0 };
assert.deepEqual(await gfs.copy("/k/many", "/k/copy"), totals);
assert.deepEqual(await gfs.download("/k/copy", "down"), totals);
assert.equal(await fs.readFile("down/b", "utf8"), "memory");
assert.equal((await gfs.upload("up", "/k/copy", { update: true, delete: true })).deleted, 2);
await assert.rejects(gfs.upload("down", "/k/copy", { replace: false }), {
  totals: { ...totals, files: 2, bytes: 6, failed: 1 },
});
const unreachable = new Client("tcp://127.0.0.1:1", { timeoutMs: 600_000 });
await assert.rejects(unreachable.upload("up", "/up", { signal: AbortSignal.timeout(50) }), { name: "TimeoutError" });

// A consumer starts before the producer, and a record that keeps failing becomes a dead letter.
const jobs = gfs.consume("/k/queue", "g", { waitForFile: true, deadLetter: "/k/dead", maxTries: 3, delayMs: 10 });
await jobs.ready();
const id = { writer: "producer", sequence: 7, since: Date.now() };
await assert.rejects(gfs.append("/k/queue", "bad", { ...id, since: undefined }), /pass `since`/);
const offset = await gfs.append("/k/queue", "bad", id);
assert.equal(offset, await gfs.append("/k/queue", "bad", { ...id, since: new Date(1) }));
await gfs.syncAppends("/k/queue");
for await (const job of jobs) {
  await gfs.append("/k/results", "once", { writer: job.id, sequence: 1 });
  await job.again(job.tries === 1 ? 5 : undefined);
  if (job.tries === 3) break;
}
assert.deepEqual(await all(gfs.follow("/k/dead", { toEnd: true })), ["bad"]);
assert.deepEqual(await all(gfs.follow("/k/results", { toEnd: true })), ["once"]);
assert.equal((await gfs.groups()).find(({ path }) => path === "/k/queue").name, "g");
await gfs.removeGroup("/k/queue", "g");
assert.throws(() => gfs.consume("/k/queue", "g", { maxTries: 0 }), RangeError);

const past = { start: "beginning", kinds: ["file.created"], toEnd: true };
const positions = await all(gfs.watch("/k/many", past), (event) => event.position);
await gfs.setCursor("k", positions[0]);
assert.equal((await gfs.cursors()).find(({ name }) => name === "k").position, positions[0]);
const later = await all(gfs.watch("/k/many", { ...past, cursor: "k" }), (event) => event.position);
assert.deepEqual(later, positions.slice(1));
assert.equal(positions.length, 3);
await gfs.removeCursor("k");

await gfs.setPolicy("/k/many", { ack: "primary", quotaFiles: 10, keepBytes: 2 ** 40 });
await gfs.setPolicy("/k/many", { quotaFiles: null });
const { own, effective, files, bytes } = await gfs.getPolicy("/k/many");
assert.deepEqual([own.ack, own.quotaFiles, own.keepBytes, own.replicas], ["primary", null, 2 ** 40, null]);
assert.deepEqual([effective.replicas, files, bytes], [3, 3, 11]);
await gfs.snapshot("/k/many", "k");
const [snapshot] = await gfs.snapshots();
assert.deepEqual([snapshot.name, snapshot.source, snapshot.files], ["k", "/k/many", 3]);
await gfs.removeSnapshot("k");
const [chunk] = await gfs.chunks("/k/file");
assert.deepEqual([chunk.length, chunk.replicas.map(({ state }) => state)], [7, ["ok", "ok", "ok"]]);
await gfs.put("/k/table", "one\ntwo\nthree");
const splits = JSON.parse(JSON.stringify(await gfs.splits("/k/table", "lines", { maxLength: 6 })));
assert.deepEqual(splits.map(({ offset, length }) => [offset, length]), [[0, 6], [6, 6], [12, 1]]);
assert.deepEqual(splits[0].machines.map(({ host, rack }) => `${host} ${rack}`).sort()[0], "127.0.0.1 r1");
const lines = [];
for (const split of [splits[0], splits[1].token, splits[2]]) {
  for await (const block of gfs.readSplit(split)) lines.push(`${block}`);
}
assert.deepEqual(lines, ["one\n", "two\n", "three"]);
await gfs.put("/k/table", "replaced");
await assert.rejects(gfs.readSplit(splits[0]).next(), { code: "conflict" });
await assert.rejects(gfs.splits("/k/table", "words"), TypeError);
assert.throws(() => gfs.readSplit(null), TypeError);
const status = await gfs.status();
assert.deepEqual([status.serversUp, status.chunkSize, status.chunksLost], [3, 2 ** 26, 0]);
assert(status.free > 0 && Array.isArray(status.codes));
