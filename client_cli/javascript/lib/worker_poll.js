// WorkerPoll: watches an eventfd of libgfs in a Worker, with the methods of koffi's poll handle.
//
// koffi's own handle aborts the process if its descriptor is readable while the Worker is being terminated. Node's
// sockets do not, but Node refuses to open an eventfd. So a Socket is opened on a placeholder, which a duplicate of the
// eventfd replaces before the event loop sees it. Once the eventfd is readable, the Socket tries to read one byte. That
// fails with EINVAL and leaves the counter unchanged (see eventfd(2)), and the error is the notification.
import { Socket } from "node:net";

const [AF_UNIX, SOCK_STREAM, O_CLOEXEC] = [1, 1, 0x80000];
const ONE_BYTE = { buffer: Buffer.alloc(1), callback() {} };
const RETRY_MS = 10; // how often `ready` is called while the process has no free descriptor

export class WorkerPoll {
  #libc;
  #descriptor;
  #ready;
  #socket;
  #timer;
  #referenced = true;
  #closed = false;

  // `libc` has the functions socket() and dup3().
  constructor(libc, descriptor, ready) {
    this.#libc = libc;
    this.#descriptor = descriptor;
    this.#ready = ready;
    this.#wait();
  }

  ref() {
    this.#referenced = true;
    (this.#socket ?? this.#timer)?.ref();
  }
  unref() {
    this.#referenced = false;
    (this.#socket ?? this.#timer)?.unref();
  }
  close() {
    this.#closed = true;
    this.#socket?.destroy();
    clearTimeout(this.#timer);
  }

  #wait() {
    const fd = this.#libc.socket(AF_UNIX, SOCK_STREAM | O_CLOEXEC, 0);
    if (fd < 0) {
      this.#timer = setTimeout(() => this.#notify(), RETRY_MS);
    } else {
      this.#socket = new Socket({ fd, writable: false, onread: ONE_BYTE }).on("error", () => this.#notify());
      this.#libc.dup3(this.#descriptor, fd, O_CLOEXEC);
    }
    if (!this.#referenced) this.unref();
  }
  #notify() {
    this.#socket = this.#timer = undefined;
    if (!this.#closed) this.#ready();
    if (!this.#closed) this.#wait();
  }
}
