// gfs_follow(), gfs_consume(), gfs_watch() and gfs_read_split(), and the functions that receive their messages.
#include "client_cli/c/stream.h"

#include <unistd.h>

#include "base/runtime/event_loop.h"
#include "base/runtime/task_group.h"
#include "base/runtime/wait_list.h"
#include "client_cli/c/calls.h"
#include "client_cli/client/filesystem_parts.h"

using namespace gfs;  // the C API is in the global namespace
using client::Filesystem;

namespace {

constexpr Duration kLeaveTime = 2s;
constexpr Duration kLeaveTimeWithSync = 10s;  // the last acknowledgements wait for the results
constexpr Duration kUntaken = 1s;

// Moves messages from the source to the mailbox, on the client's thread.
struct Pump {
  c::Mailbox& mailbox;
  const c::StreamRequest request;
  const std::unique_ptr<c::Source> source;
  EventLoop& loop;
  const EventLoop::WatchId stop_watch;
  WaitList<> asked;
  TaskGroup tasks;

  Pump(client::Blocking& core, c::Mailbox& to, c::StreamRequest wanted)
      : mailbox(to),
        request(std::move(wanted)),
        source(c::make_source(core.filesystem(), request)),
        loop(core.loop()),
        stop_watch(loop.watch(mailbox.stop_descriptor(), true, [this] { stop(); })) {}
  Pump(const Pump&) = delete;
  Pump& operator=(const Pump&) = delete;
  ~Pump() { loop.unwatch(stop_watch); }

  // Fetches no more messages, and releases those that the application has not taken.
  void stop(bool has_failed = false) {
    tasks.cancel();
    const std::uint64_t left_over = mailbox.oldest();
    if (left_over != 0 && mailbox.recall(left_over)) source->untaken(left_over);
    if (!mailbox.is_stopped()) source->note_unstopped_close(has_failed);
    source->stop();
    mailbox.end(c::end_of_stream());
  }

  Task<> run(Executor& executor) {
    for (bool failed = false;;) {
      const bool ahead = source->ahead() && !failed;
      while (ahead ? !mailbox.has_room() : !mailbox.is_asked()) co_await asked.wait();
      Result<c::Message> message = co_await source->next().outcome();
      if (!message && request.waits_after(message.error())) {
        co_await executor.sleep(c::kRetryPause);
        continue;
      }
      if (message && message->shown.what == GFS_END) {
        mailbox.end(std::move(message));
        co_return;
      }
      failed = !message;
      const bool removed = message && message->shown.what == GFS_REMOVED;
      mailbox.put(std::move(message));
      if (!removed) continue;
      mailbox.end(fail(Code::not_found, "the file is gone, and the stream has ended"));
      co_return;
    }
  }

  // Releases messages that the application does not take in time.
  Task<> release_untaken(Executor& executor) {
    for (std::uint64_t before = 0;;) {
      co_await executor.sleep(kUntaken);
      const std::uint64_t oldest = mailbox.oldest();
      if (oldest != 0 && oldest == before && mailbox.recall(oldest)) source->untaken(oldest);
      before = oldest;
    }
  }
};

}  // namespace

struct gfs_stream {
  explicit gfs_stream(c::Core given) : core(std::move(given)) {}

  void ask() const {
    core->executor().post_from_any_thread([to = pump] { to->asked.tell(); });
  }

  // In the child of a fork(), the descriptors are shared with the parent, and the mutex may be locked forever.
  bool is_inherited() const { return process != ::getpid(); }

  const c::Core core;
  const pid_t process = ::getpid();
  c::Mailbox mailbox;
  Pump* pump = nullptr;  // created and destroyed on the client's thread
  c::HandleUses uses;
  std::atomic<bool> has_failed = false;  // as reported by the application
  std::atomic<bool> gave_error = false;  // in the last gfs_next()
};

namespace {

Task<c::Returned> begin(Filesystem& filesystem, c::Core core, Result<c::StreamRequest> checked) {
  c::StreamRequest request = co_await std::move(checked);
  auto stream = std::make_unique<gfs_stream>(std::move(core));
  if (stream->mailbox.descriptor() < 0 || stream->mailbox.stop_descriptor() < 0)
    co_await fail(Code::overloaded, "there is no file descriptor left for a stream");
  if (request.reports_unframed)
    request.group.on_unframed = std::bind_front(&c::Mailbox::put_unframed, &stream->mailbox);
  auto pump = std::make_unique<Pump>(*stream->core, stream->mailbox, std::move(request));
  co_await pump->source->begin();
  pump->tasks.spawn(pump->run(filesystem.executor()));
  if (!pump->source->ahead()) pump->tasks.spawn(pump->release_untaken(filesystem.executor()));
  stream->pump = pump.release();
  co_return c::Returned{.opened = stream.release()};
}

gfs_stream* open(const gfs_call& call) {
  c::Returned done;
  (void)c::run(call, &done);
  return static_cast<gfs_stream*>(done.opened);
}

Task<> leave(Filesystem& filesystem, gfs_stream* stream) {
  co_await stream->uses.ended();
  const std::unique_ptr<Pump> pump(std::exchange(stream->pump, nullptr));
  pump->stop(stream->has_failed || stream->gave_error);
  const Instant until =
      filesystem.executor().now() + (filesystem.parts().appends.all_synced() ? kLeaveTime : kLeaveTimeWithSync);
  Task<> left = with_deadline(filesystem.executor(), until, "leaving a stream", pump->source->leave());
  (void)co_await std::move(left).outcome();
}

}  // namespace

gfs_stream* gfs_follow(gfs_client* client, const char* path, std::uint64_t offset) {
  return open({.on = client, .path = path, .offset = offset, .what = GFS_CALL_FOLLOW});
}

gfs_stream* gfs_consume(gfs_client* client, const char* path, const char* group) {
  return open({.on = client, .path = path, .other = group, .what = GFS_CALL_CONSUME});
}

gfs_stream* gfs_watch(gfs_client* client, const char* path, const char* cursor) {
  return open({.on = client, .path = path, .other = cursor, .what = GFS_CALL_WATCH});
}

gfs_stream* gfs_follow_with(gfs_client* client, const char* path, std::uint64_t offset,
                            const gfs_stream_options* options) {
  return open({.on = client, .path = path, .offset = offset, .from = options, .what = GFS_CALL_FOLLOW_WITH});
}

gfs_stream* gfs_consume_with(gfs_client* client, const char* path, const char* group,
                             const gfs_stream_options* options) {
  return open({.on = client, .path = path, .other = group, .from = options, .what = GFS_CALL_CONSUME_WITH});
}

gfs_stream* gfs_watch_with(gfs_client* client, const char* path, const char* cursor,
                           const gfs_stream_options* options) {
  return open({.on = client, .path = path, .other = cursor, .from = options, .what = GFS_CALL_WATCH_WITH});
}

gfs_stream* gfs_read_split(gfs_client* client, const char* token) {
  return open({.on = client, .path = token, .what = GFS_CALL_READ_SPLIT});
}

int gfs_next(gfs_stream* stream, gfs_message* message, int wait_ms) {
  return c::guarded([&]() -> int {
    thread_local c::Message last;
    const Result<> here = stream->core->check_use();
    if (!here) return c::note(Error(here.error()));
    std::optional<Result<c::Message>> next = stream->mailbox.take(wait_ms, [stream] { stream->ask(); });
    stream->gave_error = next && !*next;
    if (!next) return 0;
    if (!*next) return c::note(std::move(*next).error());
    last = std::move(**next);
    if (message != nullptr) *message = last.show();
    return 1;
  });
}

void gfs_wake(gfs_stream* stream) {
  if (!stream->is_inherited()) stream->mailbox.wake();
}

void gfs_stop(gfs_stream* stream) {
  if (stream != nullptr && !stream->is_inherited()) stream->mailbox.stop();
}

int gfs_done(gfs_stream* stream, const gfs_message* message) {
  return c::run_for_code({.on = stream, .offset = message->id, .what = GFS_CALL_DONE});
}

int gfs_again(gfs_stream* stream, const gfs_message* message) {
  if (message == nullptr) {
    stream->has_failed = true;
    return 0;
  }
  return c::run_for_code({.on = stream, .offset = message->id, .what = GFS_CALL_AGAIN});
}

int gfs_again_after(gfs_stream* stream, const gfs_message* message, std::uint32_t delay_ms) {
  return c::run_for_code({.on = stream, .offset = message->id, .size = delay_ms, .what = GFS_CALL_AGAIN_AFTER});
}

int gfs_flush(gfs_stream* stream) { return c::run_for_code({.on = stream, .what = GFS_CALL_FLUSH}); }

int gfs_fd(gfs_stream* stream) { return stream->mailbox.descriptor(); }

void gfs_close(gfs_stream* stream) {
  // In the child of a fork() it is left alone: threads of the parent may have been using it.
  if (stream == nullptr || !stream->core->check_use()) return;
  (void)c::guarded([&] {
    return c::result_of(stream->core, [stream](Filesystem& filesystem) { return leave(filesystem, stream); });
  });
  delete stream;
}

namespace {

Task<c::Returned> run_given(Filesystem& filesystem, gfs_call given) {
  auto* const stream = static_cast<gfs_stream*>(given.on);
  if (given.what == GFS_CALL_CLOSE) {
    co_await leave(filesystem, stream);
    delete stream;
    co_return c::Returned{};
  }
  const std::shared_ptr<void> use = stream->uses.begin();
  c::Source& source = *stream->pump->source;
  if (given.what == GFS_CALL_DONE) {
    co_await source.done(given.offset);
  } else if (given.what == GFS_CALL_FLUSH) {
    co_await source.flush();
  } else {
    std::optional<Duration> delay;
    if (given.what == GFS_CALL_AGAIN_AFTER)
      delay = std::chrono::milliseconds(std::min<std::uint64_t>(given.size, UINT32_MAX));
    co_await source.again(given.offset, delay);
  }
  co_return c::Returned{};
}

}  // namespace

c::Call c::call_of_stream(const gfs_call& given) {
  if (given.what != GFS_CALL_READ_SPLIT && (given.what < GFS_CALL_FOLLOW || given.what > GFS_CALL_AGAIN_AFTER))
    return {};
  if (given.what == GFS_CALL_AGAIN_AFTER || (given.what >= GFS_CALL_DONE && given.what <= GFS_CALL_CLOSE))
    return {static_cast<gfs_stream*>(given.on)->core,
            [given](Filesystem& filesystem) { return run_given(filesystem, given); }};
  const Core& core = static_cast<gfs_client*>(given.on)->core;
  return {core,
          [core, request = request_of(given)](Filesystem& filesystem) { return begin(filesystem, core, request); }};
}
