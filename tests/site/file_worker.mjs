// A worker on a directory. Usage: node file_worker.mjs DIRECTORY RESULTS LEASE_SECONDS
import { Client } from "./package/index.js";

const [directory, results, lease] = process.argv.slice(2);
const client = new Client();
for await (const job of client.consume(directory, "files", { leaseMs: 1000 * Number(lease) })) {
  await client.append(results, await client.read(job.path), { writer: job.id, sequence: 1 });
  await job.done();
}
