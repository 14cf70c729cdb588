// Reads the structs of gfs.h that calls return. Each function takes the pointer and the value of a result.
import { POLICY, copied, numberOf, textAt } from "./library.js";

// Every field has 8 bytes. These functions read one.
const text = textAt;
const number = (struct, at) => numberOf(struct.readBigInt64LE(at), "a number of the cluster");
const flag = (struct, at) => number(struct, at) !== 0;
const date = (struct, at) => new Date(number(struct, at));
const raw = (struct, at) => struct.readBigUInt64LE(at);
const hex = (struct, at) => raw(struct, at).toString(16).padStart(16, "0");
const numbers = (...names) => Object.fromEntries(names.map((name) => [name, number]));

// `reserved`: the number of unused fields at the end of the struct.
function listOf(fields, reserved = 4) {
  const readers = Object.entries(fields);
  const size = 8 * (readers.length + reserved);
  return (pointer, count) => {
    const all = copied(pointer, count * size);
    const one = (_, i) => Object.fromEntries(readers.map(([name, read], j) => [name, read(all, i * size + 8 * j)]));
    return Array.from({ length: count }, one);
  };
}
const single = (fields, reserved) => (pointer) => listOf(fields, reserved)(pointer, 1)[0];

export const totalsAt = single(numbers("files", "bytes", "unchanged", "deleted", "skipped", "failed"));
export const cursorsAt = listOf({ name: text, position: text, moved: date, lapsed: flag });
export const groupsAt = listOf({ path: text, name: text, ...numbers("delivered", "pending") });
export const snapshotsAt = listOf({
  ...{ name: text, source: text, time: date },
  ...numbers("files", "directories", "bytes"),
});

const replicasAt = listOf({ server: text, address: text, state: text, primary: flag });
const rawChunksAt = listOf({ ...numbers("offset", "length"), handle: hex, version: number, first: raw, count: number });
export const chunksAt = (pointer, chunks) =>
  rawChunksAt(pointer, chunks).map(({ first, count, ...chunk }) => ({ ...chunk, replicas: replicasAt(first, count) }));

const machinesAt = listOf({ name: text, host: text, rack: text });
const rawSplitsAt = listOf({ token: text, path: text, ...numbers("offset", "length"), first: raw, count: number });
export const splitsAt = (pointer, splits) =>
  rawSplitsAt(pointer, splits).map(({ first, count, ...split }) => ({ ...split, machines: machinesAt(first, count) }));

export const statusAt = single({
  ...{ id: text, health: text, codes: (struct, at) => text(struct, at).split(",").filter(Boolean) },
  ...numbers("capacity", "used", "free", "files", "directories", "chunkSize"),
  ...numbers("serversUp", "serversSuspect", "serversLost", "chunks", "chunksUnderReplicated", "chunksLost"),
});

export const ACKS = { all: 1, primary: 2 };
export const INHERIT = -1;
export const UNCHANGED = -2;

const POLICY_SIZE = 8 * (POLICY.length + 4);
const rule = (struct, at) => (number(struct, at) === INHERIT ? null : number(struct, at));
const ack = (struct, at) => Object.keys(ACKS).find((name) => ACKS[name] === number(struct, at)) ?? null;
const policyAt = single({ ...Object.fromEntries(POLICY.map((name) => [name, rule])), ack });
const usageAt = single(numbers("files", "directories", "bytes", "begin"));
export const policyInfoAt = (pointer) => ({
  effective: policyAt(pointer),
  own: policyAt(pointer + BigInt(POLICY_SIZE)),
  ...usageAt(pointer + BigInt(2 * POLICY_SIZE)),
});

// Returns the items whose code is not 0.
export function failedAt(pointer, items) {
  const codes = copied(pointer, 4 * items.length);
  return items.filter((_, i) => codes.readInt32LE(4 * i) !== 0);
}
