// Validates arguments. An invalid value throws immediately, and appears in the message.
import { inspect } from "node:util";

const shown = (value) => inspect(value, { depth: 0, breakLength: Infinity, maxStringLength: 100 });

export function pathOf(path, what = "path") {
  if (typeof path !== "string") throw new TypeError(`a ${what} is a string, not ${shown(path)}`);
  if (path.includes("\0")) throw new TypeError(`the ${what} ${shown(path)} has a zero byte`);
  return path;
}

export function sizeOf(value, what) {
  if (typeof value !== "number") throw new TypeError(`${what} is a Number, not ${shown(value)}`);
  if (Number.isSafeInteger(value) && value >= 0) return value;
  throw new RangeError(`${what} is a whole number from 0 to 2 ** 53 - 1, not ${value}`);
}

export function flagOf(value, what) {
  if (value === undefined || typeof value === "boolean") return value === true;
  throw new TypeError(`${what} is true or false, not ${shown(value)}`);
}

export function millisecondsOf(time, what) {
  const value = time instanceof Date ? time.getTime() : time;
  if (Number.isFinite(value)) return value;
  throw new TypeError(`${what} is a Date or a number of milliseconds, not ${shown(time)}`);
}

// Returns the data as a Uint8Array. Binary data is not copied.
export function bytesOf(data) {
  if (typeof data === "string") return Buffer.from(data);
  if (data instanceof Uint8Array) return data;
  if (ArrayBuffer.isView(data)) return new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
  if (data instanceof ArrayBuffer) return new Uint8Array(data);
  throw new TypeError(`bytes are a string, Buffer, TypedArray or ArrayBuffer, not ${shown(data)}`);
}

export function optionsOf(given, known) {
  if (given === undefined || given === null) return {};
  if (typeof given !== "object") throw new TypeError(`options are an object, not ${shown(given)}`);
  const other = Object.keys(given).find((name) => !known.includes(name));
  if (other) throw new TypeError(`there is no option ${other}; there are ${known.join(", ")}`);
  if (given.signal !== undefined && !(given.signal instanceof AbortSignal))
    throw new TypeError(`signal is an AbortSignal, not ${shown(given.signal)}`);
  return given;
}

// Accepts an array of addresses or a comma-separated string.
export function addressesOf(given, what) {
  if (given === undefined || given === null) return null;
  const all = Array.isArray(given) ? given : [given];
  if (all.every((one) => typeof one === "string")) return all.join(",");
  throw new TypeError(`${what} are addresses like "tcp://10.0.0.1:7500", not ${shown(given)}`);
}
