// Turns the options of Client's methods into the arguments of calls.
import { bytesOf, flagOf, millisecondsOf, optionsOf, pathOf, sizeOf } from "./arguments.js";
import { FLAGS, POLICY, UNUSED, gfs } from "./library.js";
import { encodeName } from "./names.js";
import { ACKS, INHERIT, UNCHANGED } from "./structs.js";

const UINT32_MAX = 2 ** 32 - 1;
const UNITS = ["bytes", "lines", "records"]; // gfs_unit

const nameOf = (name, what) => encodeName(pathOf(name, what));
const patternsOf = (given) => (given === undefined ? [] : [given].flat().map((one) => nameOf(one, "pattern")));
const nullTerminated = (list) => (list.length === 0 ? null : [...list, null]);

// Takes booleans by the names of FLAGS.
export function flagsOf(given) {
  return Object.entries(given).reduce((all, [name, value]) => all | (flagOf(value, name) ? FLAGS[name] : 0), 0);
}

export function streamOptionsOf(options) {
  const { start, kinds, match, exclude, settleMs, deadLetter, maxTries, delayMs, maxDelayMs, leaseMs, ...flags } = options;
  const positive = (value, what) => {
    if (value === undefined) return 0;
    if (sizeOf(value, what) >= 1 && value <= UINT32_MAX) return value;
    throw new RangeError(`${what} must be from 1 to ${UINT32_MAX}, not ${value}`);
  };
  const names = kinds === undefined ? null : [kinds].flat().map((kind) => pathOf(kind, "kind"));
  if (names?.length === 0) throw new RangeError("kinds is empty, so no event would match");
  const matches = patternsOf(match);
  if (match !== undefined && matches.length === 0) throw new RangeError("match is empty, so no file would be a job");
  const onlyMatch = matches.length === 1 ? matches.pop() : null;
  return {
    size: gfs().streamOptionsSize,
    start: start === undefined ? null : pathOf(start, "start"),
    kinds: names?.join(",") ?? null,
    deadLetter: deadLetter === undefined ? null : nameOf(deadLetter, "dead-letter file"),
    maxTries: positive(maxTries, "maxTries"),
    delayMs: positive(delayMs, "delayMs"),
    maxDelayMs: positive(maxDelayMs, "maxDelayMs"),
    leaseMs: positive(leaseMs, "leaseMs"),
    flags: flagsOf(flags),
    reserved: 0,
    match: onlyMatch,
    matches: nullTerminated(matches),
    exclude: nullTerminated(patternsOf(exclude)),
    settleMs: positive(settleMs, "settleMs"),
  };
}

export function recordOf(data, options) {
  const { writer, sequence, since } = optionsOf(options, ["writer", "sequence", "since"]);
  if (writer === undefined && sequence === undefined && since === undefined) return null;
  return {
    ...{ data, size: data.length, writer: nameOf(writer, "writer"), sequence: sizeOf(sequence, "sequence") },
    ...{ sinceMs: since === undefined ? 0 : Math.floor(millisecondsOf(since, "since")), ...UNUSED },
  };
}

export function splitOptionsOf(unit, options) {
  const { maxLength, offset = 0 } = optionsOf(options, ["maxLength", "offset"]);
  if (!UNITS.includes(unit)) throw new TypeError(`unit is "bytes", "lines" or "records", not ${unit}`);
  if (maxLength === 0) throw new RangeError("maxLength must be at least 1");
  const range = { maxLength: sizeOf(maxLength ?? 0, "maxLength"), offset: sizeOf(offset, "offset") };
  return { unit: UNITS.indexOf(unit), ...range, ...UNUSED };
}

export function itemOf(item) {
  const { path, data, local } = optionsOf(item, ["path", "data", "local"]);
  if ((data === undefined) === (local === undefined)) throw new TypeError(`${path} needs either data or a local file`);
  const from = data === undefined ? null : bytesOf(data);
  const source = local === undefined ? null : nameOf(local, "local file");
  return { path: nameOf(path), local: source, from, size: from?.length ?? 0, ...UNUSED };
}

export function policyOf(change) {
  const given = optionsOf(change, POLICY);
  const valueOf = (name) => {
    const value = given[name];
    if (value === undefined) return UNCHANGED;
    if (value === null) return INHERIT;
    if (name !== "ack") return sizeOf(value, name);
    if (Object.hasOwn(ACKS, value)) return ACKS[value];
    throw new TypeError(`ack is "all" or "primary", not ${value}`);
  };
  return { ...Object.fromEntries(POLICY.map((name) => [name, valueOf(name)])), ...UNUSED };
}

export function attributesOf({ mode = -1, uid = -1, gid = -1, mtimeMs }) {
  const mtimeNs = mtimeMs === undefined ? -(2n ** 63n) : BigInt(Math.round(mtimeMs * 1000)) * 1000n;
  if (mtimeNs !== BigInt.asIntN(64, mtimeNs)) throw new RangeError(`the time ${mtimeMs} ms is too far from 1970`);
  return { mode, uid, gid, mtimeNs, ...UNUSED };
}
