// All calls other than streams: names, data, open files and errors.
import assert from "node:assert/strict";
import { totalmem } from "node:os";
import { Readable } from "node:stream";
import { Client, GfsError } from "gfs";

const gfs = new Client(undefined, { timeoutMs: 20_000 });
const failsWith = (code, promise) => assert.rejects(promise, (error) => error instanceof GfsError && error.code === code);

// Names.
await gfs.mkdir("/c/names");
await gfs.mkdir("/c/names");
assert.equal(await gfs.put("/c/names/a", "first"), 5);
assert.equal(await gfs.put("/c/names/ä", "second"), 6);
assert.deepEqual((await gfs.list("/c/names")).map(({ name, type, size }) => [name, type, size]), [
  ["a", "file", 5],
  ["ä", "file", 6],
]);
await gfs.rename("/c/names/ä", "/c/names/a");
const info = await gfs.stat("/c/names/a");
assert.deepEqual([info.name, info.type, info.size, info.replicas, info.mode], ["a", "file", 6, 3, null]);
assert(Math.abs(info.mtime - Date.now()) < 600_000 && /^[0-9a-f]{16}$/.test(info.inode));
assert.equal((await gfs.stat("/")).type, "dir");
await failsWith("not_empty", gfs.remove("/c/names"));
await gfs.remove("/c/names/a");
await gfs.removeTree("/c/names");
assert.match(gfs.metrics(), /_count\{op="metadata",code="ok"\} [1-9].*\n$/s);

// Errors carry all details.
const error = await gfs.get("/c/none").catch((thrown) => thrown);
assert(error instanceof GfsError && error instanceof Error && error.name === "GfsError");
assert.deepEqual([error.code, error.outcome, error.mayHaveHappened], ["not_found", "did_not_happen", false]);
assert.match(error.message, /\/c\/none/);
assert.match(error.stack, /calls\.mjs/);
const nobody = new Client("tcp://127.0.0.1:1", { timeoutMs: 500 });
const silence = await nobody.stat("/").catch((thrown) => thrown);
assert.equal(silence.code, "unreachable");
assert(silence.reasons.length > 0 && silence.reasons[0].server && silence.reasons[0].reason);
await nobody.close();

// Bytes.
const big = Buffer.from(Array.from({ length: 9 << 20 }, (_, i) => (i * 31) >> 3));
await gfs.put("/c/big", big);
assert(big.equals(await gfs.get("/c/big")));
assert(big.subarray(5, 8 << 20).equals(await gfs.read("/c/big", 5, (8 << 20) - 5)));
assert.equal((await gfs.read("/c/big", big.length - 2, 100)).length, 2);
assert.equal((await gfs.read("/c/big", big.length + 5)).length, 0);
assert.equal(await gfs.write("/c/big", "xyz", 3), 3);
assert.equal(await gfs.read("/c/big", 3, 3).then(String), "xyz");
await gfs.truncate("/c/big", 4);
assert.equal((await gfs.get("/c/big", "latin1")).at(-1), "x");
await gfs.write("/c/text", "the whole file");
await gfs.write("/c/text", "new");
assert.equal(await gfs.get("/c/text", "utf8"), "new");
assert.equal(await gfs.put("/c/text", Readable.from(["a ", Buffer.from("stream")])), 8);
assert.equal(await gfs.put("/c/text", new Blob(["a blob"])), 6);
assert.equal(await gfs.put("/c/text", new Uint16Array([0x4241, 0x4443])), 4);
assert.equal(await gfs.get("/c/text", "utf8"), "ABCD");
await gfs.put("/c/text", "");
assert.equal((await gfs.get("/c/text")).length, 0);

// Batched small files get individual results.
const puts = Array.from({ length: 300 }, (_, i) => gfs.put(i % 100 === 7 ? "/c/none/x" : `/c/many-${i}`, `file ${i}`));
const stored = await Promise.allSettled(puts);
assert.deepEqual(
  stored.flatMap(({ reason }, i) => (reason ? [[i, reason.code]] : [])),
  [7, 107, 207].map((i) => [i, "not_found"]),
);
assert.equal(await gfs.get("/c/many-299", "utf8"), "file 299");

// Sizes beyond 32 bits are Numbers like all others.
await gfs.truncate("/c/text", 5 * 2 ** 30);
assert.equal((await gfs.stat("/c/text")).size, 5 * 2 ** 30);
assert.deepEqual(await gfs.read("/c/text", 5 * 2 ** 30 - 3), Buffer.alloc(3));
await gfs.truncate("/c/text", totalmem() + 1);
await assert.rejects(gfs.get("/c/text"), /more than a Buffer holds/);

// A whole read takes its first 4 MiB before it asks for the size.
for (const size of [0, 4 << 20, (4 << 20) + 10]) {
  const data = Buffer.alloc(size, "seven b");
  await gfs.put("/c/text", data);
  assert(data.equals(await gfs.get("/c/text")) && data.subarray(3).equals(await gfs.read("/c/text", 3)));
}

// Open files.
const file = await gfs.open("/c/handle", "wx");
await file.write("hello ");
await file.write("world");
await file.write("J", 0);
assert.deepEqual([await file.size(), String(await file.read(0, 5))], [11, "Jello"]);
await file.sync();
await file.close();
assert(file.closed);
await assert.rejects(file.read(), /is closed/);
await failsWith("already_exists", gfs.open("/c/handle", "wx"));
const replaced = await gfs.open("/c/handle", "w");
await replaced.write("half of it");
await replaced[Symbol.asyncDispose](); // as after an exception
assert.equal(await gfs.get("/c/handle", "utf8"), "Jello world");
const longer = await gfs.open("/c/handle", "a");
await longer.write("!");
await longer.close();
assert.equal(await gfs.get("/c/handle", "utf8"), "Jello world!");

// Invalid arguments are rejected immediately.
for (const [wrong, message] of [
  [() => gfs.stat(5), /a path is a string, not 5/],
  [() => gfs.get("/a\0b"), /zero byte/],
  [() => gfs.read("/c/big", -1), /offset is a whole number/],
  [() => gfs.read("/c/big", 2 ** 53), /offset is a whole number/],
  [() => gfs.read("/c/big", 1n), /offset is a Number/],
  [() => gfs.put("/c/big", { a: 1 }), /bytes are a string/],
  [() => gfs.open("/c/big", "q"), /no way to open a file/],
  [async () => gfs.follow("/c/big", { ofset: 1 }), /no option ofset/],
  [async () => new Client("tcp://127.0.0.1:1", { timeout: 1 }), /no option timeout/],
])
  await assert.rejects(wrong, message);

await gfs.close();
await assert.rejects(gfs.stat("/"), /this client is closed/);
