// Concurrent appends are applied exactly once, in the order of the calls.
import assert from "node:assert/strict";
import { Client } from "gfs";

const gfs = new Client();
await gfs.mkdir("/a");
const records = Array.from({ length: 300 }, (_, i) => `record ${i}`);
const offsets = await Promise.all(records.map((record) => gfs.append("/a/log", record)));
assert.deepEqual(offsets, [...offsets].sort((a, b) => a - b));

const found = [];
for await (const record of gfs.follow("/a/log")) {
  assert.equal(record.offset, offsets[found.length]);
  if (found.push(`${record}`) === records.length) break;
}
assert.deepEqual(found, records);

const failed = await gfs.append("/a/log", Buffer.alloc(17 << 20)).catch((error) => error);
assert.equal(failed.code, "too_large");
