// agent.mjs MASTERS KEY LOCAL: makes the calls of programs.JavaScript. Each line of input is a call as a JSON array,
// and each line of output is its result. The file LOCAL has the data that a call writes or has read.
import { readFileSync, writeFileSync } from "node:fs";
import { createInterface } from "node:readline";

import { Client, GfsError } from "./index.js";

const [masters, key, local] = process.argv.slice(2);
const client = new Client(masters, { key });
const given = () => readFileSync(local);
const deliver = (data) => writeFileSync(local, data);

const calls = {
  size: async (path) => (await client.stat(path)).size,
  read: async (path) => deliver(await client.get(path)),
  stream: async (path) => deliver(Buffer.concat(await client.createReadStream(path).toArray())),
  readAt: async (path, offset, size) => deliver(await client.read(path, offset, size)),
  records: (path, offset) =>
    Array.fromAsync(client.follow(path, { offset, toEnd: true }), (one) => [one.offset, one.toString("base64")]),
  put: (path) => client.put(path, given()),
  writeAt: (path, offset) => client.write(path, given(), offset),
  async append(path) {
    await using file = await client.open(path, "a");
    await file.write(given());
  },
  appendRecord: (path) => client.append(path, given()),
  truncate: (path, size) => client.truncate(path, size),
  copy: (source, target) => client.copy(source, target),
  rename: (source, target) => client.rename(source, target),
  remove: (path) => client.remove(path),
};

for await (const line of createInterface({ input: process.stdin })) {
  const [name, ...parameters] = JSON.parse(line);
  try {
    console.log(JSON.stringify({ value: await calls[name](...parameters) }));
  } catch (error) {
    if (!(error instanceof GfsError)) throw error;
    console.log(JSON.stringify({ code: error.code, message: error.message }));
  }
}
