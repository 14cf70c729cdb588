// How a process exits. The argument selects what is still open at that time.
import { Worker, isMainThread, workerData } from "node:worker_threads";
import { Client } from "gfs";

const how = workerData ?? process.argv[2];
if (isMainThread && how.startsWith("worker")) {
  const worker = new Worker(new URL(import.meta.url), { workerData: how });
  worker.on("message", () => worker.terminate());
  worker.on("exit", () => console.log("the worker has ended"));
} else {
  const gfs = new Client();
  await gfs.append("/ends", "a");
  const stream = gfs.consume("/ends", how);
  const { value: job } = await stream.next();
  console.log(job.offset, job.tries);
  if (how === "done") await job.done();
  if (how === "waiting" || how === "worker that waits") {
    const { parentPort } = await import("node:worker_threads");
    setTimeout(() => (parentPort ? parentPort.postMessage("waits") : console.log("waits")), 500);
    for await (const next of stream) await next.done();
  }
  if (how === "busy") {
    for (let i = 0; i < 100; ++i) gfs.append("/ends", "a").catch(() => {});
    process.exit(3);
  }
}
