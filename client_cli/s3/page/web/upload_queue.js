// Uploads files a few at a time. Each appears whole or not at all, and replaces another only if the user agrees.
import { Problem, get, post, upload } from "./api.js";

const AT_ONCE = 3, FILE_BYTES_MAX = 5 * 2 ** 30;
const TOO_LARGE = { message: "the page uploads files of up to 5 GiB",
  advice: "Use `gfs-cli put` or an S3 client for larger files." };

export class UploadQueue {
  // A job is { path, file, sent, error }, and the job of a folder has no file.
  running = new Set();
  failed = [];
  totals = { files: 0, stored: 0, skipped: 0, bytes: 0, endedBytes: 0 };
  #waiting = [];
  #next = 0;
  #stop = new AbortController();
  #answerForAll;
  #question = Promise.resolve();
  #askToReplace;
  #onChange;

  // askToReplace(path, target, hasMore) gives { replace, forAll }.
  constructor(askToReplace, onChange) {
    this.#askToReplace = askToReplace;
    this.#onChange = onChange;
  }

  get isIdle() {
    return this.running.size === 0;
  }

  get isCancelled() {
    return this.#stop.signal.aborted;
  }

  add(jobs) {
    this.#answerForAll = undefined;
    for (const { path, file } of jobs) {
      this.#waiting.push({ path, file, sent: 0 });
      this.totals.files += file ? 1 : 0;
      this.totals.bytes += file?.size ?? 0;
    }
    this.#continue();
  }

  cancel() {
    this.#stop.abort();
  }

  // A folder is created before anything after it starts.
  #continue() {
    const isCreatingFolder = () => [...this.running].some((job) => !job.file);
    while (this.#next < this.#waiting.length && this.running.size < AT_ONCE && !this.isCancelled && !isCreatingFolder())
      this.#run(this.#waiting[this.#next++]);
    this.#onChange();
  }

  async #run(job) {
    this.running.add(job);
    try {
      await (job.file ? this.#store(job) : post("folder", { path: job.path, existing: true }));
    } catch (error) {
      if (error.name !== "AbortError") this.failed.push(Object.assign(job, { error }));
    }
    this.running.delete(job);
    this.totals.endedBytes += job.file?.size ?? 0;
    this.#continue();
  }

  async #store(job) {
    const { path, file } = job, { signal } = this.#stop;
    if (file.size > FILE_BYTES_MAX) throw new Problem(TOO_LARGE);
    const target = await get("target", { path }, signal);
    if (target.exists && !target.is_file)
      throw new Problem({ message: "a folder or a link has this name", advice: "Rename one of them." });
    if (target.exists && !await this.#mayReplace(path, target)) {
      ++this.totals.skipped;
      return;
    }
    const onProgress = (sent) => {
      job.sent = sent;
      this.#onChange();
    };
    await upload({ path, replace: target.etag }, file, onProgress, signal);
    ++this.totals.stored;
  }

  // Questions come one at a time. An answer for all files holds only where the trash does the same.
  #mayReplace(path, target) {
    this.#question = this.#question.then(async () => {
      const known = this.#answerForAll;
      if (known && (!known.replace || target.has_trash || !known.hasTrash)) return known.replace;
      const hasMore = this.running.size > 1 || this.#next < this.#waiting.length;
      const { replace, forAll } = this.isCancelled ? {} : await this.#askToReplace(path, target, hasMore);
      if (forAll) this.#answerForAll = { replace, hasTrash: target.has_trash };
      return replace;
    });
    return this.#question;
  }
}
