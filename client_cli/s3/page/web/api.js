// Requests to the gateway. Addresses are relative, so the page works below any path of a proxy.
//
// The session is in localStorage, which belongs to one port, unlike a cookie.
import { query } from "./paths.js";

const SESSION = `gfs session ${location.pathname}`;
const TRY_AGAIN = "Check your connection, and that `gfs-s3` is running.";

export class Problem extends Error {
  constructor({ error, message, advice }) {
    super(message);
    Object.assign(this, { code: error, advice });
  }
}

export const hasSession = () => localStorage.getItem(SESSION) !== null;
export const endSession = () => localStorage.removeItem(SESSION);
const authorization = () => `Bearer ${localStorage.getItem(SESSION)}`;

function unreachable(isChange) {
  const advice = isChange ? `The change may have been made, so look before you try again. ${TRY_AGAIN}` : TRY_AGAIN;
  return new Problem({ error: "Unreachable", message: "the gateway does not answer", advice });
}

// A proxy may have answered instead of the gateway.
function problemIn(status, text) {
  let found;
  try {
    found = JSON.parse(text);
  } catch {
    found = {};
  }
  if (found?.error === "NotSignedIn") dispatchEvent(new CustomEvent("signedout", { detail: found }));
  const advice = status === 413 ? "Ask an administrator to raise the proxy's limit for uploads." : TRY_AGAIN;
  return new Problem(found?.message ? found : { message: `the server has answered with status ${status}`, advice });
}

// Returns a response with status 2xx or 304.
export async function send(method, name, values = {}, { headers, ...options } = {}) {
  const request = { method, cache: "no-store", headers: { authorization: authorization(), ...headers }, ...options };
  const response = await fetch(`api/${name}?${query(values)}`, request).catch((error) => {
    throw error.name === "AbortError" ? error : unreachable(method !== "GET");
  });
  if (response.ok || response.status === 304) return response;
  throw problemIn(response.status, await response.text());
}

export const get = async (name, values, signal) => (await send("GET", name, values, { signal })).json();
export const post = async (name, values) => (await send("POST", name, values)).json();

export async function startSession(key, secret) {
  if (secret && !isSecureContext) {
    throw new Problem({ message: "this connection is not encrypted, so the secret was not sent",
      advice: "Open the page with https://." });
  }
  const options = { headers: { "content-type": "application/x-gfs-credentials" }, body: `${key} ${secret}` };
  localStorage.setItem(SESSION, (await (await send("POST", "session", {}, options)).json()).token);
}

// Only XMLHttpRequest reports the progress of an upload.
export function upload(values, file, onProgress, signal) {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const request = new XMLHttpRequest(), abort = () => request.abort();
    request.open("PUT", `api/file?${query(values)}`);
    request.setRequestHeader("authorization", authorization());
    request.upload.onprogress = (event) => onProgress(event.loaded);
    request.onload = () => request.status === 200 ? resolve() : reject(problemIn(request.status, request.responseText));
    request.onerror = () => reject(unreachable(true));
    request.onabort = () => reject(signal.reason);
    request.onloadend = () => signal.removeEventListener("abort", abort);
    signal.addEventListener("abort", abort);
    request.send(file);
  });
}
