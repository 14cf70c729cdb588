#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>

#include "client_cli/c/stream.h"

namespace gfs::c {

namespace {

std::size_t size_of(const Result<Message>& message) {
  return message ? message->bytes.size() + message->text.size() : 0;
}

std::uint64_t id_of(const Result<Message>& message) { return message ? message->shown.id : 0; }

int new_eventfd() { return ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK); }

}  // namespace

gfs_message Message::show() const {
  gfs_message out = shown;
  out.data = bytes.empty() ? static_cast<const void*>(text.data()) : bytes.data();
  out.size = bytes.empty() ? text.size() : bytes.size();
  out.kind = kind.c_str();
  out.path = path.c_str();
  out.position = position.c_str();
  return out;
}

Mailbox::Mailbox() : descriptor_(new_eventfd()), stop_descriptor_(new_eventfd()) {}

Mailbox::~Mailbox() {
  if (descriptor_ >= 0) ::close(descriptor_);
  if (stop_descriptor_ >= 0) ::close(stop_descriptor_);
}

void Mailbox::show() {
  const bool some = !messages_.empty() || end_ || recalled_;
  if (std::exchange(signalled_, some) == some || descriptor_ < 0) return;
  eventfd_t ignored = 0;
  (void)(some ? ::eventfd_write(descriptor_, 1) : ::eventfd_read(descriptor_, &ignored));
}

void Mailbox::put(Result<Message> message) {
  const std::lock_guard lock(mutex_);
  bytes_ += size_of(message);
  messages_.push_back(std::move(message));
  polled_ = false;
  show();
  arrived_.notify_one();
}

void Mailbox::put_unframed(std::uint64_t offset, std::uint64_t size) {
  if (const std::lock_guard lock(mutex_); !messages_.empty() && messages_.back()) {
    gfs_message& latest = messages_.back()->shown;
    if (latest.what == GFS_UNFRAMED && latest.after == offset) {
      latest.after += size;
      return;
    }
  }
  put(Message{.shown = {.what = GFS_UNFRAMED, .offset = offset, .after = offset + size}});
}

void Mailbox::end(Result<Message> last) {
  const std::lock_guard lock(mutex_);
  end_ = std::move(last);
  show();
  arrived_.notify_all();
}

std::optional<Result<Message>> Mailbox::take(int wait_ms, const std::function<void()>& ask) {
  std::unique_lock lock(mutex_);
  if (messages_.empty() && !end_ && !stopped_) {
    ++waiting_;
    lock.unlock();
    ask();
    lock.lock();
    const auto over = [this, woken = woken_] { return !messages_.empty() || end_ || woken_ != woken; };
    if (wait_ms < 0) {
      arrived_.wait(lock, over);
    } else {
      arrived_.wait_for(lock, std::chrono::milliseconds(wait_ms), over);
    }
    --waiting_;
  }
  if (stopped_) return end_of_stream();
  if (messages_.empty()) {
    if (end_) return end_;
    polled_ = true;  // the caller may poll now, so the next message must be fetched
    recalled_ = false;
    show();
    return std::nullopt;
  }
  Result<Message> first = std::move(messages_.front());
  messages_.pop_front();
  bytes_ -= size_of(first);
  show();
  const bool more = messages_.empty() || messages_.size() == kMessagesMax / 2;
  lock.unlock();
  if (more) ask();
  return first;
}

void Mailbox::wake() {
  const std::lock_guard lock(mutex_);
  ++woken_;
  arrived_.notify_all();
}

void Mailbox::stop() {
  static_assert(std::atomic<bool>::is_always_lock_free, "signal handlers use it");
  const int before = errno;
  if (!stopped_.exchange(true)) (void)::eventfd_write(stop_descriptor_, 1);
  errno = before;
}

bool Mailbox::has_room() const {
  const std::lock_guard lock(mutex_);
  return messages_.empty() || (messages_.size() <= kMessagesMax / 2 && bytes_ < kBytesMax);
}

bool Mailbox::is_asked() const {
  const std::lock_guard lock(mutex_);
  return messages_.empty() && (waiting_ > 0 || polled_);
}

std::uint64_t Mailbox::oldest() const {
  const std::lock_guard lock(mutex_);
  const auto found = std::ranges::find_if(messages_, [](const auto& one) { return id_of(one) != 0; });
  return found == messages_.end() ? 0 : id_of(*found);
}

bool Mailbox::recall(std::uint64_t id) {
  const std::lock_guard lock(mutex_);
  const auto found = std::ranges::find(messages_, id, id_of);
  if (found == messages_.end()) return false;
  bytes_ -= size_of(*found);
  messages_.erase(found);
  recalled_ = true;
  show();
  return true;
}

}  // namespace gfs::c
