// Compiled, never run: what the declarations let through, and what not.
import { pipeline } from "node:stream/promises";
import { Client, GfsError, type Event, type Info, type Job } from "gfs";

const gfs = new Client(["tcp://10.0.0.1:7500"], { timeoutMs: 5000 });
const info: Info = await gfs.stat("/a");
const sizes: number[] = [info.size, await gfs.append("/a", "x"), await gfs.put("/a", new Uint8Array(3))];
const text: string = await gfs.get("/a", "utf8");
const bytes: Buffer = await gfs.read("/a", sizes[0], text.length);
await gfs.put("/a", gfs.createReadStream("/b"));
await pipeline(gfs.createReadStream("/a", { start: 3 }), gfs.createWriteStream("/b"));
for await (const job of gfs.consume("/a", "workers")) {
  const typed: Job = job;
  await typed.done();
}
for await (const event of gfs.watch("/a", { cursor: "me", signal: AbortSignal.timeout(bytes.length) })) {
  const typed: Event = event;
  console.log(typed.fields.size);
}
try {
  await (await gfs.open("/a", "r+")).close();
} catch (error) {
  if (error instanceof GfsError) console.log(error.code, error.mayHaveHappened, error.reasons[0]?.server);
}
await gfs.putMany([{ path: "/a", data: text }], { parents: true });
sizes.push((await gfs.upload("a", "/a", { update: true })).files, (await gfs.status()).free);
await gfs.setPolicy("/a", { ack: "primary", quotaBytes: null });
for await (const job of gfs.consume("/a", "workers", { deadLetter: "/dead", maxTries: 3 })) {
  await gfs.append("/results", job.data, { writer: job.id, sequence: 1, since: job.since });
}
gfs.consume("/a", "g", { match: ["*.a"], exclude: "b", ignoreCase: true, settleMs: 1000, remove: true, content: true });
sizes.push((await gfs.open("/a", "r", { incomplete: true })).begin, (await gfs.get("/a", { incomplete: true })).length);
for (const split of await gfs.splits("/a", "lines", { maxLength: 1000 })) {
  for await (const lines of gfs.readSplit(split)) console.log(split.machines[0]?.host, lines.data.length);
}

// @ts-expect-error: a path is a string
await gfs.stat(5);
// @ts-expect-error: there is no such option
gfs.follow("/a", { ofset: 3 });
// @ts-expect-error: only a record of a queue can be done
for await (const record of gfs.follow("/a")) await record.done();
