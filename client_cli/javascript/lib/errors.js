// The error of a failed call to the cluster.
export class GfsError extends Error {
  // `details`: code, outcome and reasons.
  constructor(message, details) {
    super(message);
    Object.assign(this, details);
  }
  get mayHaveHappened() {
    return this.outcome === "may_have_happened";
  }
}
Object.defineProperty(GfsError.prototype, "name", { value: "GfsError", configurable: true, writable: true });
