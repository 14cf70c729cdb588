// Sizes, times, names and errors as people read them.
import { element } from "./dom.js";
import { decoded } from "./paths.js";

const number = (n) => n.toLocaleString("en", { maximumFractionDigits: n < 100 ? 1 : 0 });
export const count = (n, thing) => `${number(n)} ${thing}${n === 1 ? "" : "s"}`;

export function size(bytes) {
  const unit = Math.min(5, Math.floor(Math.log2(Math.max(bytes, 1)) / 10));
  return `${number(bytes / 1024 ** unit)}\u00a0${["B", "KiB", "MiB", "GiB", "TiB", "PiB"][unit]}`;
}

// 2026-01-31 23:59 +01:00
export function date(ms) {
  const time = new Date(ms), minutes = -time.getTimezoneOffset(), two = (n) => String(Math.floor(n)).padStart(2, "0");
  const offset = `${minutes < 0 ? "-" : "+"}${two(Math.abs(minutes) / 60)}:${two(Math.abs(minutes) % 60)}`;
  return `${time.toLocaleString("sv", { dateStyle: "short", timeStyle: "short" })} ${minutes === 0 ? "UTC" : offset}`;
}

// Control characters are spelled out, so that a name cannot reorder or hide text.
export const visible = (text) =>
  text.replace(/[\p{Cc}\p{Bidi_Control}]/gu, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`);
export const shownName = (path) => element("bdi", {}, visible(decoded(path)));

export function explanation({ message, advice = "" }) {
  const commands = advice.split("`").map((part, i) => i % 2 === 0 ? part : element("code", {}, part));
  return [`${visible(message.charAt(0).toUpperCase() + message.slice(1))}. `, commands];
}
