// Repeats a request while the page is visible.

const PATIENCE_MS = 5000;
const SLOW = { message: "the gateway is still waiting for the cluster, which may have no leader",
  advice: "The page continues by itself. If this lasts, check that the machines are on, and run `gfs-cli health`." };

// Calls `step` until `signal` aborts, and `report` with each error, or with null after a success. Returns a function
// that starts the next step immediately.
export function poll(step, report, periodMs, signal) {
  let timer, isRunning = false, isDue = false;
  async function run() {
    clearTimeout(timer);
    isDue = isRunning;
    if (signal.aborted || isRunning) return;
    isRunning = true;
    const patience = setTimeout(() => signal.aborted || report(SLOW), PATIENCE_MS);
    const error = await step().then(() => null, (thrown) => thrown);
    clearTimeout(patience);
    isRunning = false;
    if (signal.aborted) return;
    report(error);
    if (isDue || !document.hidden) timer = setTimeout(run, isDue ? 0 : periodMs);
  }
  document.addEventListener("visibilitychange", run, { signal });
  run();
  return run;
}
