// Streams: messages arrive on the client's thread, and are consumed by the application's threads.
//
//   Source (the client's thread)  ──►  Mailbox: messages, an eventfd  ──►  gfs_next()
//
// File records and events are prefetched until the mailbox is full. A queue record is fetched only on demand, and is
// released to other consumers if the application does not take it within a second.
#pragma once

#include <atomic>
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "client_cli/c/core.h"
#include "client_cli/client/group_consumer.h"
#include "client_cli/client/retry_rules.h"
#include "client_cli/client/subscriber.h"
#include "client_cli/splits/split.h"

namespace gfs::c {

// After a failure that a stream waits through. Most such failures have taken a whole timeout already.
inline constexpr Duration kRetryPause = 200ms;

// A message, together with the memory that its pointers refer to.
struct Message {
  gfs_message shown{};
  Bytes bytes;
  std::string text, kind, path, position;

  // Returns the struct for the application, which is valid for the lifetime of this object.
  gfs_message show() const;
};

inline Message end_of_stream() { return {.shown = {.what = GFS_END}}; }

// Used and destroyed on the client's thread.
class Source {
 public:
  virtual ~Source() = default;
  // Opening the stream waits for this task.
  virtual Task<> begin() = 0;
  virtual Task<Message> next() = 0;
  virtual Task<> done(std::uint64_t id) = 0;
  // `delay`: nothing means the delay that the stream's rules give.
  virtual Task<> again(std::uint64_t id, std::optional<Duration> delay) = 0;
  // Whether messages are prefetched.
  virtual bool ahead() const { return true; }
  // Releases a message that the application did not take.
  virtual void untaken(std::uint64_t) {}
  // The stream was stopped: next() is not called again, but messages are still settled.
  virtual void stop() {}
  // Completes when the cluster has recorded all acknowledgements.
  virtual Task<> flush() { co_return; }
  // The application closes the stream without having stopped it. `has_failed`: an error is the reason.
  virtual void note_unstopped_close(bool /*has_failed*/) {}
  // Called before the source is destroyed.
  virtual Task<> leave() { co_return; }
};

// What a stream delivers: the arguments and options of the function that opens it, after they have been checked.
struct StreamRequest {
  enum class Kind : std::uint8_t { follow, consume, watch, split };
  Kind kind = Kind::follow;
  std::string path;
  std::uint64_t offset = 0;
  client::GroupSettings group;  // its on_unframed is also that of a follower
  client::RetryRules retries;
  client::Subscription subscription;
  client::Split split;
  bool to_end = false, waits_for_file = false, waits_through_outages = false, reports_unframed = false;
  bool with_content = false;  // the data of a job is the content of its file

  // Whether the stream tries again after this error, instead of reporting it.
  bool waits_after(const Error& error) const;
};
// `call` is one of the calls that open a stream.
Result<StreamRequest> request_of(const gfs_call& call);
std::unique_ptr<Source> make_source(client::Filesystem& filesystem, StreamRequest request);

// Any thread may call any function.
class Mailbox {
 public:
  Mailbox();
  Mailbox(const Mailbox&) = delete;
  Mailbox& operator=(const Mailbox&) = delete;
  ~Mailbox();

  void put(Result<Message> message);
  // Adds a GFS_UNFRAMED message, or extends the latest one.
  void put_unframed(std::uint64_t offset, std::uint64_t size);
  // No more messages will come: from now on take() repeats this one.
  void end(Result<Message> last);
  // Returns nullopt on timeout or after wake(). Calls `ask` to request more messages.
  std::optional<Result<Message>> take(int wait_ms, const std::function<void()>& ask);
  void wake();
  // From now on take() returns the end of the stream. This is async-signal-safe, so it cannot wake the callers that are
  // waiting. It makes stop_descriptor() readable instead, and the client's thread then calls end().
  void stop();
  bool is_stopped() const { return stopped_; }
  // has_room() tells whether more messages can be prefetched, and is_asked() whether the application wants a message.
  bool has_room() const;
  bool is_asked() const;
  // The id of the oldest job or event that the application has not taken; 0: there is none.
  std::uint64_t oldest() const;
  // Withdraws a message, or returns false if the application has taken it. The descriptor stays readable, so that a
  // polling application calls take() and requests the next message.
  bool recall(std::uint64_t id);
  int descriptor() const { return descriptor_; }
  int stop_descriptor() const { return stop_descriptor_; }

 private:
  static constexpr std::size_t kMessagesMax = 64, kBytesMax = 4 << 20;

  void show();  // makes the descriptor readable, or resets it

  const int descriptor_, stop_descriptor_;
  std::atomic<bool> stopped_ = false;
  mutable std::mutex mutex_;
  std::condition_variable arrived_;
  std::deque<Result<Message>> messages_;
  std::size_t bytes_ = 0, waiting_ = 0;
  std::uint64_t woken_ = 0;
  bool polled_ = false, signalled_ = false, recalled_ = false;
  std::optional<Result<Message>> end_;
};

}  // namespace gfs::c
