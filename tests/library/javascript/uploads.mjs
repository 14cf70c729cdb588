// The JavaScript part of uploads_test.py.
import assert from "node:assert/strict";
import { buffer } from "node:stream/consumers";
import { Client } from "gfs";

const gfs = new Client();
const [part, path] = process.argv.slice(2);
const first = async (stream) => (await stream.next()).value;

const parts = {
  async read() {
    const whole = await gfs.get(path);
    assert.ok(whole.equals(await buffer(gfs.createReadStream(path))));
    const { size, begin } = await gfs.stat(path);
    assert.ok(whole.subarray(3).equals(await buffer(gfs.createReadStream(path, { start: begin + 3 }))));
    assert.equal((await gfs.read(path, begin)).length, size - begin);
    assert.equal((await buffer(gfs.createReadStream(path, { start: size - 3 }))).length, 3);
    await assert.rejects(gfs.open(path, "r", { gapless: true }), /no option gapless/);
    process.stdout.write(whole);
  },
  async work() {
    assert.throws(() => gfs.consume(path, "g", { match: [] }), /match is empty/);
    const rules = { match: ["*.jpg", "*.png"], exclude: "tmp*", ignoreCase: true, settleMs: 1000 };
    const jobs = gfs.consume(path, "g", { ...rules, remove: true, content: true });
    for (let i = 0; i < 2; ++i) {
      const job = await first(jobs);
      console.log(`${job}`);
      await job.done();
    }
  },
  // Each file contains its own name in hexadecimal.
  async names() {
    const job = await first(gfs.consume(path, "js", { match: "caf\udce9*" }));
    assert.equal(await gfs.get(job.path, "utf8"), "636166e9");
    for (const { name } of await gfs.list(path)) console.log(await gfs.get(`${path}/${name}`, "utf8"));
    await gfs.symlink(job.path, "/link");
    assert.equal(await gfs.readlink("/link"), job.path);
    await gfs.download(job.path, "local\udcff");
    await gfs.putMany([{ path: "/copy\udcff", local: "local\udcff" }]);
    assert.equal(await gfs.get("/copy\udcff", "utf8"), "636166e9");
  },
  async renamed() {
    const event = await first(gfs.watch(path, { start: "beginning", kinds: "file.renamed" }));
    assert.deepEqual([event.path, event.fields.target], ["/old\udcfe", "/new\udcff"]);
  },
};
await parts[part]();
await gfs.close();
