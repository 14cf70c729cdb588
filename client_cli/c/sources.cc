// The sources of stream messages: the records of a file, a split, a queue, and events.
#include <atomic>
#include <map>

#include "base/log.h"
#include "bus/codec/base64.h"
#include "client_cli/c/stream.h"
#include "client_cli/client/cluster/idle_pace.h"
#include "client_cli/client/events/event_json.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/follow.h"
#include "client_cli/client/job_feed.h"
#include "client_cli/client/whole/checked_file.h"
#include "client_cli/splits/split_reader.h"

namespace gfs::c {

namespace {

// Ids are unique within the process, so a message that is passed to the wrong stream acknowledges nothing.
std::uint64_t next_id() {
  static std::atomic<std::uint64_t> last = 0;
  return ++last;
}

Message of_record(const client::Record& record) {
  Message out;
  out.shown.what = GFS_RECORD;
  out.shown.offset = record.offset;
  out.shown.after = record.after;
  out.shown.missed = record.missed;
  out.bytes = record.bytes;
  return out;
}

// Whether the file could not be opened because it does not exist yet, and the stream is to wait for it.
template <class T>
bool is_awaited(const StreamRequest& request, const Result<T>& opened) {
  return request.waits_for_file && !opened && opened.error().code == Code::not_found;
}

// The records of a file, which are not acknowledged.
class RecordSource : public Source {
 public:
  Task<> done(std::uint64_t) override { co_return; }
  Task<> again(std::uint64_t, std::optional<Duration>) override {
    co_await fail(Code::invalid_argument, "a stream of gfs_follow() gives each record once: follow from its offset");
  }
};

// Ends at the size that the file had when it was opened, so that fast producers cannot keep it going.
class ExistingRecords final : public RecordSource {
 public:
  ExistingRecords(client::Filesystem& filesystem, StreamRequest request)
      : filesystem_(filesystem), request_(std::move(request)) {}

  Task<> begin() override {
    Result<> opened = co_await open().outcome();
    if (!is_awaited(request_, opened)) co_await std::move(opened);
  }
  Task<Message> next() override {
    if (!reader_) {
      co_await client::wait_for_file(filesystem_, request_.path);
      co_await open();
    }
    do {
      const std::optional<client::Record> record = co_await reader_->next();
      if (record && record->offset < end_) co_return of_record(*record);
      if (record) break;
    } while (co_await source_->has_more());
    co_await source_->confirm();
    co_return end_of_stream();
  }

 private:
  Task<> open() {
    source_ = co_await client::CheckedFile::open(filesystem_, request_.path);
    std::shared_ptr<client::File> file = source_->file();
    end_ = source_->check_end() ? file->size() : UINT64_MAX;
    co_await client::check_record_offset(file, request_.offset);
    reader_.emplace(std::move(file), request_.offset);
    reader_->on_unframed(request_.group.on_unframed);
  }

  client::Filesystem& filesystem_;
  const StreamRequest request_;
  std::shared_ptr<client::CheckedFile> source_;
  std::optional<client::RecordReader> reader_;
  std::uint64_t end_ = 0;
};

class FollowSource final : public RecordSource {
 public:
  FollowSource(client::Filesystem& filesystem, StreamRequest request)
      : filesystem_(filesystem), request_(std::move(request)), follower_(filesystem, request_.path, request_.offset) {
    follower_.on_unframed(request_.group.on_unframed);
  }

  Task<> begin() override {
    Result<> opened = co_await follower_.begin().outcome();
    missing_ = is_awaited(request_, opened);
    if (!missing_) co_await std::move(opened);
  }
  Task<Message> next() override {
    if (missing_) co_await client::wait_for_file(filesystem_, request_.path);
    missing_ = false;
    const client::Followed news = co_await follower_.next();
    Message out = of_record({news.offset, news.after, news.bytes, news.missed});
    if (news.what == client::Followed::What::cut) out.shown.what = GFS_CUT;
    if (news.what == client::Followed::What::removed) out.shown.what = GFS_REMOVED;
    co_return out;
  }

 private:
  client::Filesystem& filesystem_;
  const StreamRequest request_;
  client::RecordFollower follower_;
  bool missing_ = false;
};

class SplitSource final : public RecordSource {
 public:
  SplitSource(client::Filesystem& filesystem, StreamRequest request)
      : reader_(filesystem, std::move(request.split), std::move(request.group.on_unframed)) {}

  Task<> begin() override { return reader_.open(); }
  Task<Message> next() override {
    const std::optional<client::Record> record = co_await reader_.next();
    co_return record ? of_record(*record) : end_of_stream();
  }
  Task<> again(std::uint64_t, std::optional<Duration>) override {
    co_await fail(Code::invalid_argument, "the stream of a split gives each record once: read the split again");
  }

 private:
  client::SplitReader reader_;
};

class QueueSource final : public Source {
 public:
  QueueSource(client::Filesystem& filesystem, StreamRequest request)
      : filesystem_(filesystem), request_(std::move(request)), feed_(filesystem, request_.path, request_.group) {}

  Task<> begin() override {
    Result<> opened = co_await feed_.begin().outcome();
    missing_ = is_awaited(request_, opened);
    if (!missing_) co_await std::move(opened);
    if (request_.with_content && !missing_ &&
        (co_await filesystem_.stat_at_master(co_await filesystem_.real_path(request_.path, true))).type !=
            bus::FileType::directory)
      co_await fail(Code::not_a_directory, "{} is not a directory, so its jobs have no files", request_.path);
    if (request_.retries.max_tries == UINT32_MAX) co_return;
    const std::string dead = co_await filesystem_.real_path(request_.retries.dead_letter, true);
    const std::string queue = co_await filesystem_.real_path(request_.path, true);
    if (dead == queue) co_await fail(Code::invalid_argument, "the dead-letter file {} is the queue itself", dead);
    co_await client::check_dead_letter(queue, request_.group, dead);
  }
  bool ahead() const override { return false; }
  Task<Message> next() override {
    if (missing_) co_await client::wait_for_file(filesystem_, request_.path);
    missing_ = false;
    client::Job job = co_await feed_.next();
    std::optional<Bytes> data = co_await data_of(job);
    while (!data) {
      job = co_await feed_.next();
      data = co_await data_of(job);
    }
    Message out = of_record(job);
    out.bytes = *std::move(data);
    out.shown.id = next_id();
    out.shown.tries = job.tries();
    out.path = job.path;
    out.position = job.id().text();
    out.shown.time_ms = job.since_ms() > 0 ? job.since_ms() : filesystem_.executor().wall_now();
    attempts().begin(job.id());
    jobs_.emplace(out.shown.id, std::move(job));
    co_return out;
  }
  Task<> done(std::uint64_t id) override {
    client::Job job = co_await take(id);
    job.done();
  }
  Task<> again(std::uint64_t id, std::optional<Duration> delay) override {
    if (delay > 24h) co_await fail(Code::invalid_argument, "a delay must not be longer than a day");
    co_await note_failure(co_await take(id), delay);
  }

  void untaken(std::uint64_t id) override {
    if (Result<client::Job> job = take(id)) job->give_back();
  }
  void stop() override { feed_.stop(); }
  Task<> flush() override { return feed_.report(); }
  void note_unstopped_close(bool has_failed) override {
    if (has_failed || !jobs_.empty()) feed_.note_failure();
  }
  Task<> leave() override {
    while (!jobs_.empty()) take(jobs_.begin()->first)->again();  // the application has received these jobs
    co_await feed_.leave();
  }

 private:
  client::JobAttempts& attempts() { return filesystem_.parts().context.jobs; }

  Result<client::Job> take(std::uint64_t id) {
    auto found = jobs_.extract(id);
    if (!found) return fail(Code::not_found, "this record is settled already, or of another stream");
    attempts().end(found.mapped().id());
    return std::move(found.mapped());
  }

  // Returns nothing if the job cannot be delivered. It is settled then.
  Task<std::optional<Bytes>> data_of(client::Job job) {
    constexpr std::uint64_t kContentMax = 256 << 20;
    if (request_.retries.is_exhausted(job)) {
      co_await set_aside(std::move(job));
      co_return std::nullopt;
    }
    if (!request_.with_content || job.path.empty()) co_return job.bytes;
    std::string content;
    const auto gather = [&](const Bytes& piece) -> Result<> {
      if (std::max(job.file.size, content.size() + piece.size()) > kContentMax)
        return fail(Code::too_large, "the content of a job has at most {} bytes", kContentMax);
      content += piece.view();
      return {};
    };
    Result<> read = co_await job.read_content(gather).outcome();
    if (read) co_return Bytes::of(std::move(content));
    if (read.error().code == Code::conflict || client::is_temporary(read.error().code)) {
      job.postpone();
      if (read.error().code != Code::conflict) co_await std::move(read);
    } else {
      log::warn("job_not_read", {{"path", job.path}, {"why", read.error().message}});
      co_await note_failure(std::move(job), {});
    }
    co_return std::nullopt;
  }

  Task<> note_failure(client::Job job, std::optional<Duration> delay) {
    if (request_.retries.is_last(job)) co_return co_await set_aside(std::move(job));
    job.again(delay.value_or(request_.retries.delay_after(job.tries())));
  }

  // If the dead-letter file cannot be written, the record stays in the queue, and a consumer tries to move it later.
  Task<> set_aside(client::Job job) {
    Result<> moved = co_await client::append_dead_letter(filesystem_, request_.retries.dead_letter, job).outcome();
    if (moved) {
      job.give_up();
      co_return;
    }
    job.again(request_.retries.delay_after(job.tries()));
    if (!request_.waits_after(moved.error())) co_await std::move(moved);
  }

  client::Filesystem& filesystem_;
  const StreamRequest request_;
  client::JobFeed feed_;
  bool missing_ = false;
  std::map<std::uint64_t, client::Job> jobs_;
};

class EventSource final : public Source {
 public:
  EventSource(client::Filesystem& filesystem, StreamRequest request)
      : filesystem_(filesystem), request_(std::move(request)) {}

  // The stream includes every event after this call.
  Task<> begin() override {
    client::Subscription subscription = request_.subscription;
    // Events carry paths in which links are resolved.
    if (!request_.path.empty()) {
      const Result<std::string> real = co_await filesystem_.real_path(request_.path, true).outcome();
      if (!real && client::is_temporary(real.error().code)) co_await fail(Error(real.error()));
      subscription.filter.path = real.value_or(request_.path);
    }
    subscriber_.emplace(filesystem_, std::move(subscription));
    events_ = co_await subscriber_->next(Duration::zero());
    moved_ = filesystem_.executor().now();
  }
  Task<Message> next() override {
    while (at_ == events_.size()) {
      events_ = co_await subscriber_->next(request_.to_end ? 0s : client::kIdlePoll);
      at_ = 0;
      if (events_.empty() && request_.to_end) co_return end_of_stream();
      // The cursor of a watch that matches few events must not lapse.
      const bool only_live = std::ranges::all_of(events_, &bus::Event::is_live);
      if (only_live && unacknowledged_.empty() && filesystem_.executor().now() - moved_ >= kIdleCursor)
        co_await move_cursor(subscriber_->at());
    }
    const bus::Event& event = events_[at_++];
    Message out;
    out.shown.what = GFS_EVENT;
    out.shown.id = next_id();
    out.shown.time_ms = event.time_ms;
    out.kind = event.kind;
    out.path = event.path;
    out.position = event.identity();
    nlohmann::ordered_json json = client::event_json(event);
    if (!is_utf8(event.path)) json["path_base64"] = base64(event.path);
    if (!is_utf8(event.target)) json["target_base64"] = base64(event.target);
    out.text = json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
    if (request_.subscription.cursor.empty() || event.is_live()) co_return out;
    unacknowledged_.emplace(out.shown.id, event.position());
    if (unacknowledged_.size() > kGivenMax) unacknowledged_.erase(unacknowledged_.begin());
    co_return out;
  }
  Task<> done(std::uint64_t id) override {
    const auto found = unacknowledged_.find(id);
    if (found == unacknowledged_.end()) co_return;
    const bus::EventPosition through = found->second;
    co_await move_cursor(through);
    unacknowledged_.erase(unacknowledged_.begin(), unacknowledged_.upper_bound(id));
  }
  Task<> again(std::uint64_t, std::optional<Duration>) override {
    co_await fail(Code::invalid_argument, "events come again only to a stream that begins at an earlier cursor");
  }
  Task<> flush() override { return subscriber_->acknowledge(done_); }
  Task<> leave() override {
    retries_.cancel();
    return flush();
  }

 private:
  static constexpr std::size_t kGivenMax = 65536;
  static constexpr Duration kIdleCursor = 10min;

  // During an outage only the first call waits, and the cursor follows when the master is back.
  Task<> move_cursor(bus::EventPosition through) {
    done_ = std::max(done_, through);
    moved_ = filesystem_.executor().now();
    if (retrying_) co_return;
    Result<> moved = co_await flush().outcome();
    if (moved || !request_.waits_after(moved.error())) {
      co_await std::move(moved);
    } else if (!std::exchange(retrying_, true)) {
      retries_.spawn(retry_cursor());
    }
  }
  // A permanent error ends the retries. The next acknowledgement or flush reports it.
  Task<> retry_cursor() {
    while (retrying_) {
      co_await filesystem_.executor().sleep(kRetryPause);
      const bus::EventPosition sent = done_;
      const Result<> moved = co_await flush().outcome();
      retrying_ = moved ? sent != done_ : request_.waits_after(moved.error());
    }
  }

  client::Filesystem& filesystem_;
  const StreamRequest request_;
  std::optional<client::Subscriber> subscriber_;  // after begin()
  bus::EventPosition done_;
  Instant moved_{};  // when the cursor was last moved
  bool retrying_ = false;
  std::vector<bus::Event> events_;
  std::size_t at_ = 0;
  std::map<std::uint64_t, bus::EventPosition> unacknowledged_;  // delivered but not yet acknowledged
  TaskGroup retries_;
};

}  // namespace

std::unique_ptr<Source> make_source(client::Filesystem& filesystem, StreamRequest request) {
  if (request.kind == StreamRequest::Kind::watch) return std::make_unique<EventSource>(filesystem, std::move(request));
  if (request.kind == StreamRequest::Kind::consume)
    return std::make_unique<QueueSource>(filesystem, std::move(request));
  if (request.kind == StreamRequest::Kind::split) return std::make_unique<SplitSource>(filesystem, std::move(request));
  if (request.to_end) return std::make_unique<ExistingRecords>(filesystem, std::move(request));
  return std::make_unique<FollowSource>(filesystem, std::move(request));
}

}  // namespace gfs::c
