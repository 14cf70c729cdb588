// Connection: a mount's client of the cluster. Unlike a Filesystem, it waits for the cluster without a deadline.
//
// Owned by Volume; one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "bus/messages/client/mount.h"
#include "client_cli/client/cluster/context.h"
#include "client_cli/client/io/chunk_reader.h"
#include "client_cli/client/io/chunk_writer.h"
#include "client_cli/client/io/pack_writer.h"

namespace gfs::mount {

class Connection {
 public:
  Connection(Executor& executor, Random& random, bus::Bus& bus, client::Settings settings)
      : context(executor, random, bus, std::move(settings)) {
    context.master.limit_wait_for_space();
  }

  // read_only comes from a standby master that has not been promoted yet, or from disks that await their repair.
  static bool is_temporary(Code code) { return client::is_temporary(code) || code == Code::read_only; }
  // Repeats an attempt for as long as it fails with a temporary error. It must be safe to repeat.
  template <class T>
  Task<T> persist(std::function<Task<T>()> attempt) {
    while (true) {
      Result<T> result = co_await attempt().outcome();
      if (result) trouble_.clear();
      // An errno cannot say "partly done", and a permanent failure must not be retried.
      if (!result && result.error().last_step != Code::ok) result.error().code = result.error().last_step;
      if (!result && is_temporary(result.error().code)) {
        co_await pause_after(result.error());
      } else if constexpr (std::is_void_v<T>) {
        co_return co_await std::move(result);
      } else {
        co_return std::move(result);
      }
    }
  }
  // Logs a temporary error, and waits until the next attempt is due.
  Future<void> pause_after(const Error& error);

  // Asks the leader until it answers. `wait`: how long the leader may take on purpose.
  template <class M>
  Task<typename M::Reply> ask(M message, Duration wait = {}) {
    return persist<typename M::Reply>([this, message = std::move(message), wait] { return ask_once(message, wait); });
  }
  // The same, but only until the deadline of one operation.
  template <class M>
  Task<typename M::Reply> ask_once(M message, Duration wait = {}) {
    return context.master.ask(std::move(message), std::string(M::kind), context.deadline() + wait,
                              client::MasterClient::AnswerFrom::master, context.settings.call_deadline + wait);
  }

  Executor& executor() const { return context.executor; }
  Instant now() const { return context.executor.now(); }
  std::uint64_t chunk_size() const { return context.master.chunk_size(); }
  // The time for files: this machine's wall clock, or the master's if the two differ by more than a second.
  std::int64_t time_ns() const;
  // `wall_ms` is the master's clock at some moment since `asked`.
  void note_clock(std::int64_t wall_ms, Instant asked);
  // A mount is idle when it has had neither requests nor events for a few seconds. Its long polls are longer then.
  void note_activity() { idle_from_ = now() + 5s; }
  bool is_idle() const { return now() >= idle_from_; }
  const std::string& trouble() const { return trouble_; }

  client::Context context;
  client::ChunkReader reader{context};
  client::ChunkWriter writer{context};
  client::PackWriter packs{context};
  bus::MountCounters counters;

 private:
  std::string trouble_;
  Instant idle_from_{};
  std::optional<Duration> master_ahead_;  // of this machine's monotonic clock; only while the wall clocks differ
};

}  // namespace gfs::mount
