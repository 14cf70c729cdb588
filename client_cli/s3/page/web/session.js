// Signing in and out.
import { endSession, get, hasSession, startSession } from "./api.js";
import { byId } from "./dom.js";
import { showTrouble } from "./messages.js";
import { go, route } from "./route.js";

const RETRY_MS = 2000;

// The gateway's description of the session: key, home and is_restricted.
export const session = {};

// Returns whether the stored session is valid. It waits for a gateway or a cluster that does not answer.
async function resume() {
  while (hasSession()) {
    try {
      Object.assign(session, await get("session"));
      showTrouble(null);
      return true;
    } catch (error) {
      showTrouble(error);
      if (error.code === "NotSignedIn") break;
      byId("leave").hidden = false;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
  endSession();
  return false;
}

async function signIn(key, secret) {
  // People paste whole lines, such as AWS_ACCESS_KEY_ID=GFS...
  const value = (text) => text.trim().replace(/^.*=/, "");
  try {
    await startSession(value(key), value(secret));
  } catch (error) {
    if (error.code !== "NotSignedIn") showTrouble(error);
    return false;
  }
  return resume();
}

// Resolves when the user is signed in. The key in a link never replaces a valid session, because any web page can open a link.
export async function requireSession() {
  const { key = "", secret = "" } = route();
  if (key || secret) go({ key: "", secret: "" }, { replace: true });
  // A browser does not load the page again for a link that differs only in its fragment.
  addEventListener("hashchange", (event) => {
    if (!route().secret) return;
    event.stopImmediatePropagation();
    location.reload();
  });
  byId("leave").onclick = () => {
    endSession();
    location.replace(location.pathname);
  };
  if (!await resume() && !await signIn(String(key), String(secret))) {
    byId("leave").hidden = true;
    byId("login").hidden = false;
    byId("key").focus();
    await new Promise((resolve) => {
      byId("login").onsubmit = async (event) => {
        event.preventDefault();
        if (await signIn(byId("key").value, byId("secret").value)) resolve();
      };
    });
  }
  byId("login").hidden = true;
  byId("login").reset();
  byId("leave").hidden = !session.key;
  byId("who").textContent = session.key;
  // After the reload, resume() tells why the session has ended.
  addEventListener("signedout", () => location.reload());
}
