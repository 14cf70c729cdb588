// The process survives when Workers are terminated while they use gfs. The argument selects what they are doing.
import { once } from "node:events";
import { Worker, isMainThread, parentPort, workerData } from "node:worker_threads";
import { Client } from "gfs";

if (isMainThread) {
  for (let i = 0; i < 10; ++i) {
    const worker = new Worker(new URL(import.meta.url), { workerData: process.argv[2] });
    await once(worker, "message");
    await worker.terminate();
  }
} else {
  const gfs = new Client();
  await gfs.stat("/");
  if (workerData === "starting calls") {
    const exclude = Array(5000).fill("*.tmp"); // the thread spends its time converting arguments
    for (let i = 0; ; ++i) {
      gfs.consume("/none", "group", { exclude });
      if (i === 5) parentPort.postMessage("now");
    }
  }
  // The record and the result arrive while the thread sleeps, so its event loop finds them after the termination.
  await gfs.put("/terminate", "");
  const records = gfs.follow("/terminate");
  await records.ready();
  records.next();
  setTimeout(() => {
    const sleep = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
    gfs.append("/terminate", "a");
    sleep(50);
    parentPort.postMessage("now");
    sleep(Infinity);
  }, 10);
}
