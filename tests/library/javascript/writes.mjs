// Writes without an offset are sequential, even if they are not awaited or one fails. The arguments are the servers'
// pids.
import assert from "node:assert/strict";
import { Client } from "gfs";

const gfs = new Client(undefined, { timeoutMs: 3000 });
const signal = (name) => process.argv.slice(2).forEach((server) => process.kill(Number(server), name));

const file = await gfs.open("/writes", "a");
await Promise.all(["one ", "two "].map((word) => file.write(word)));
signal("SIGSTOP");
try {
  await assert.rejects(file.write("three"));
} finally {
  signal("SIGCONT");
}
await file.write("three");
file.write(" four");
await file.close();
assert.equal(await gfs.get("/writes", "utf8"), "one two three four");
await gfs.close();
