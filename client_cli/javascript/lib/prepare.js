// Installs the dependencies, because `npm install FOLDER` only creates a link to the directory.
import { spawnSync } from "node:child_process";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";

try {
  createRequire(import.meta.url).resolve("koffi");
} catch {
  const options = ["--omit=dev", "--ignore-scripts", "--no-save", "--no-package-lock", "--no-audit", "--no-fund"];
  const npm = process.env.npm_execpath;
  const done = spawnSync(npm ? process.execPath : "npm", [...(npm ? [npm] : []), "install", ...options], {
    cwd: fileURLToPath(import.meta.resolve("..")),
    stdio: "inherit",
  });
  process.exitCode = done.status ?? 1;
}
