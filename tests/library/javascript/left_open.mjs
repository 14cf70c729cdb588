// Leaves a replacement open. The arguments are its path and the way in which the program ends.
import { PassThrough } from "node:stream";
import { promisify } from "node:util";
import { Worker, isMainThread } from "node:worker_threads";
import { Client } from "gfs";

const [path, how] = process.argv.slice(2);
const gfs = new Client();
if (how === "failed worker" && isMainThread) {
  new Worker(new URL(import.meta.url), { argv: [path, how] }).on("error", () => {});
} else if (how === "stalled source") {
  const source = new PassThrough();
  source.pipe(gfs.createWriteStream(path));
  source.write("new");
} else if (how.startsWith("stream")) {
  const stream = gfs.createWriteStream(path);
  await promisify(stream.write).call(stream, "new");
  if (how === "stream and exit") process.exit(0);
} else {
  await (await gfs.open(path, "w")).write("new");
  if (how === "status 3") process.exitCode = 3;
  if (how === "exception" || how === "failed worker") throw new Error("the program fails");
}
