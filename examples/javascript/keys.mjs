// Authentication for a cluster with keys. See "Keys" in docs/reference/protocol.md.
import { readFileSync } from "node:fs";

// Z85, the text encoding of keys in ZeroMQ (RFC 32).
const DIGITS = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#";
function z85(bytes) {
  let text = "";
  for (let i = 0; i < bytes.length; i += 4) {
    const word = Buffer.from(bytes).readUInt32BE(i);
    for (let power = 85 ** 4; power >= 1; power /= 85) text += DIGITS[Math.floor(word / power) % 85];
  }
  return text;
}

// The client's key pair, and the public key of the node at each address.
export class Keys {
  // `path`: a key file, as `gfs-cli join` writes it.
  constructor(path) {
    const text = readFileSync(path, "utf8");
    const own = (name) => z85(Buffer.from(new RegExp(`^${name} = "(.+)"$`, "m").exec(text)[1], "base64url"));
    this.own = { curvePublicKey: own("key"), curveSecretKey: own("secret") };
    const masters = [...text.matchAll(/"(\S+:\/\/\S+) (\S+)"/g)];
    this.at = new Map(masters.map(([, address, key]) => [address, z85(Buffer.from(key, "base64url"))]));
    this.master = masters[0][1];
  }

  // Adds the keys from the master's reply to key.watch.
  learn(listed) {
    for (const { key, addresses } of listed) for (const address of addresses) this.at.set(address, z85(key));
  }

  // Options of a socket that will connect to a port of the node with this control address.
  options(address) {
    return { ...this.own, curveServerKey: this.at.get(address) };
  }
}
