// The tries of a batch: locate the chunk, push the bytes, send the request, and prepare the next try after a failure.
#include <algorithm>

#include "base/mutant.h"
#include "base/runtime/scoped_timer.h"
#include "client_cli/client/append/append_flight.h"
#include "client_cli/client/cluster/fragments.h"
#include "client_cli/client/io/chunk_reader.h"
#include "client_cli/client/io/push.h"
#include "client_cli/client/record_format.h"

namespace gfs::client {

namespace {

constexpr Duration kLookAfter = 1s;  // between two questions to the master about a primary that has not answered

bus::LocateForAppend::FirstBytes classify(std::string_view bytes) {
  using enum bus::LocateForAppend::FirstBytes;
  if (bytes.find_first_not_of('\0') == std::string_view::npos) return nothing;
  const bool is_frame = bytes.size() == kRecordHeader && record_at(bytes).what != RecordFound::What::nothing;
  return is_frame ? record : other;
}

}  // namespace

Task<FileAppender::Landed> FileAppender::tries(std::shared_ptr<Flight> flight) {
  const AppendBatch& batch = flight->batch;
  while (true) {
    co_await locate(flight);
    Result<bus::Member> primary = primary_of(flight->at->layout);
    if (!primary) {
      flight->attempts.failed("master", primary.error());
      Error no_primary = std::move(primary).error();
      co_await recover(flight, std::move(no_primary), {});
      continue;
    }
    if (context_.settings.keys) context_.local_servers.note_use(*primary);
    bus::AppendChunk question{flight->at->layout.handle, flight->at->layout.version, batch.sizes, batch.digest};
    if (flight->offset) {
      question.size = std::exchange(question.sizes, {}).front();
      question.at = *flight->offset;
    }
    const bool is_staged = std::exchange(flight->staged, {}) == version_of(flight->at->layout);
    Result<bus::ReservePush::Reply> reserved;
    // A batch behind others must not hold a reservation while they wait for one.
    if (!is_staged && before(*flight) == nullptr && pace_.needs_reservation(batch.bytes.size()))
      reserved = co_await reserve(&context_, &flight->at->layout, *primary, flight->id, batch.bytes.size(),
                                  &flight->batch.deadline)
                     .outcome();
    if (!reserved) {
      flight->attempts.failed(server_text(*primary), reserved.error());
      co_await recover(flight, reserved.error(), primary->server);
      continue;
    }
    if (!is_staged && !flight->pushes.has_begun()) flight->sent = context_.executor.now();
    if (flight->along || (batch.bytes.size() <= kFragmentMax &&
                          context_.blocked_ports.contains_all(flight->at->layout.members, context_.executor.now()))) {
      question.crcs = batch.crcs;
      question.payload = batch.bytes;
      flight->pushes = {};
    } else if (!is_staged && !reserved->full) {
      Result<> pushed = co_await push_parts(flight).outcome();
      if (!pushed) {
        Error not_pushed = std::move(pushed).error();
        co_await recover(flight, std::move(not_pushed), flight->unreachable);
        continue;
      }
      flight->pushes.note_push(context_, batch.bytes.size(), flight->at->layout.members.size());
    }
    const Flight* earlier = before(*flight);
    question.previous = flight->previous = earlier == nullptr ? 0 : earlier->id.sequence;
    question.sync = batch.first == sync_after_ && batch.bytes.size() <= kHintedWriteMax;
    question.asked_ms = *flight->asked_ms;
    const Instant asked = context_.executor.now();
    Result<bus::AppendChunk::Reply> reply = co_await ask(flight, *primary, std::move(question)).outcome();
    flight->pushes.note_reply(context_, reply ? Code::ok : reply.error().code);
    if (reply) {
      const std::uint64_t size = reply->other_size != 0 ? reply->other_size : batch.bytes.size();
      if (size > context_.master.chunk_size() || reply->offset > context_.master.chunk_size() - size) {
        co_await fail(Code::internal, "chunk {}: the primary says that it appended {} bytes at {}",
                      flight->at->layout.handle, size, reply->offset);
      }
      const Instant now = context_.executor.now();
      const Duration round_trip = context_.endpoint.bus().distance(primary->control);
      flight->leg->arrived({now - flight->sent, round_trip, reply->load, batch.sizes.size() == 1}, now);
      co_return Landed{*reply, flight->at->layout.handle, flight->at->layout.index, flight->at->layout.gaps};
    }
    flight->gaps[flight->at->layout.index] = flight->at->layout.gaps;
    const Code code = reply.error().code;
    flight->batch.deadline = context_.extended(batch.deadline, asked, bus::AppendChunk::kind);
    const bool late = code == Code::missing_data &&
                      co_await is_on_its_way(&context_, flight->id, asked, flight->pushes, &flight->batch.deadline);
    if (late || (keeps_pushed_bytes(code) && !reserved->full)) flight->staged = version_of(flight->at->layout);
    if (late) continue;
    flight->attempts.failed_with_effect(server_text(*primary), reply.error());
    Error refused = std::move(reply).error();
    co_await recover(flight, std::move(refused), primary->server);
  }
}

Task<bus::AppendChunk::Reply> FileAppender::ask(std::shared_ptr<Flight> flight, bus::Member primary,
                                                bus::AppendChunk question) {
  const bool repeat = std::exchange(flight->bound, true);
  bus::CallOptions options = context_.one_try(flight->batch.deadline, flight->id);
  options.ticket = flight->at->layout.ticket;
  if (repeat && MUTANT("retry_with_new_id")) options.request = context_.master.next_request();
  std::optional<Promise<bus::AppendChunk::Reply>> promise(std::in_place);
  Future<bus::AppendChunk::Reply> reply = promise->future();
  const auto end = [&promise](Result<bus::AppendChunk::Reply> result) {
    if (!promise) return;
    Promise<bus::AppendChunk::Reply> first = std::move(*promise);
    promise.reset();
    first.set(std::move(result));
  };
  TaskGroup group;  // cancels the slower of the two
  bus::Peer to = bus::Peer::at(primary.control);
  group.spawn(context_.endpoint.call(std::move(to), std::move(question), std::move(options)), end);
  // A timer that can be cancelled: that of sleep() would wake the loop once for every append.
  const ScopedTimer overdue(context_.executor, context_.executor.now() + kLookAfter, [&, span = trace::current] {
    const trace::Scope scope(span);
    group.spawn(replaced(flight, primary), [&end, &primary](Result<>) {
      end(fail(Code::lost_link, "{} did not answer, and the chunk has a newer version", server_text(primary)));
    });
  });
  co_return co_await std::move(reply);
}

// The master gets heartbeats from the servers, so it may replace a primary before the primary's answer is overdue here.
// The question does a slow primary no harm: the master replaces it only if its heartbeats are missing, too.
Task<> FileAppender::replaced(std::shared_ptr<Flight> flight, bus::Member primary) {
  const bus::ChunkLayout layout = flight->at->layout;
  while (true) {
    const Instant silent_from = context_.endpoint.last_heard(bus::Peer::at(primary.control)) + kLookAfter;
    if (context_.executor.now() < silent_from) {
      co_await context_.executor.sleep_until(silent_from);
      continue;
    }
    bus::LocateForAppend question{info_.inode, Version{}, primary.server};
    std::string what = "checking the primary of " + info_.path;
    Result<bus::LocateForAppend::Reply> there =
        co_await context_.master.change_aside(std::move(question), std::move(what), flight->batch.deadline).outcome();
    const bool same_place = there && there->layout.index == layout.index;
    if (same_place && version_of(there->layout) > version_of(layout)) co_return;
    co_await context_.executor.sleep(kLookAfter);
  }
}

Task<> FileAppender::locate(std::shared_ptr<Flight> flight) {
  const ChunkVersion before = flight->at ? version_of(flight->at->layout) : ChunkVersion{};
  const Instant asked = context_.executor.now();
  Result<> located;
  if (flight->bound) located = co_await locate_again(flight).outcome();
  bool gone_on = !located && located.error().code == Code::sealed;
  if (gone_on) {
    // The master gives a sealed chunk no new configuration. The next chunk took over its record of appends.
    flight->bound = false;
    flight->sealed = flight->at->layout.index;
    located = {};
  }
  if (!flight->bound && located) located = co_await locate_next(flight).outcome();
  if (!located) {
    flight->attempts.failed("master", located.error());
    co_await fail(flight->attempts.give_up(located.error()));
  }
  flight->batch.deadline = context_.extended(flight->batch.deadline, asked,
                                             flight->bound ? bus::LocateForWrite::kind : bus::LocateForAppend::kind);
  if (version_of(flight->at->layout) > before) flight->in_a_row.forward();
}

Task<> FileAppender::locate_again(std::shared_ptr<Flight> flight) {
  const ChunkVersion failed = std::exchange(flight->failed, {});
  const ServerId unreachable = std::exchange(flight->unreachable, {});
  if (target_ && target_->layout.handle == flight->at->layout.handle && version_of(target_->layout) > failed) {
    flight->at = target_;
    co_return;
  }
  // Locating the chunk for writing would create it again if it was truncated away.
  std::optional<bus::ChunkLayout> there = co_await writer_.look(flight->chunk(info_), flight->batch.deadline);
  if (!there || there->handle != flight->at->layout.handle) {
    flight->bound = false;
    flight->sealed.reset();
    if (target_ && target_->layout.handle == flight->at->layout.handle) target_.reset();
    co_return;
  }
  auto found = std::make_shared<Target>(*flight->at);
  found->layout = co_await writer_.locate(flight->chunk(info_), failed, unreachable, flight->batch.deadline);
  const bool same_place = target_ && target_->layout.index == found->layout.index;
  if (same_place && version_of(target_->layout) < version_of(found->layout)) target_ = found;
  flight->at = std::move(found);
}

Task<> FileAppender::locate_next(std::shared_ptr<Flight> flight) {
  for (bool asked = false;; asked = true) {
    const ChunkVersion failed = std::exchange(flight->failed, {});
    const ServerId unreachable = std::exchange(flight->unreachable, {});
    std::shared_ptr<const Target> last = co_await locate_last(failed, unreachable, flight->batch.deadline);
    const bool full = flight->sealed == last->layout.index && flight->at->layout.handle == last->layout.handle;
    if (!full || asked) {
      flight->at = std::move(last);
      if (!flight->asked_ms) flight->asked_ms = flight->at->now_ms;
      co_return;
    }
    // Either the answer is from before the master knew of the seal, or the chunk was truncated since and takes more.
    // The next answer is right.
    target_.reset();
    Duration wait = flight->backoff.next(context_.random);
    if (context_.executor.now() + wait >= flight->batch.deadline) {
      co_await fail(Code::unavailable, "chunk {} is sealed and has no successor yet", *flight->sealed);
    }
    co_await context_.executor.sleep(wait);
  }
}

Task<std::shared_ptr<const FileAppender::Target>> FileAppender::locate_last(ChunkVersion failed, ServerId unreachable,
                                                                            Instant deadline) {
  auto first_bytes = std::exchange(first_bytes_, bus::LocateForAppend::FirstBytes::unexamined);
  while (true) {
    bool fresh = target_ && context_.executor.now() - target_->since < context_.layouts.age_of(target_->layout);
    if (fresh && version_of(target_->layout) > failed) co_return target_;
    const std::string what = "locating the end of " + info_.path + " for appending";
    bus::LocateForAppend ask{info_.inode, failed.version, unreachable, 0, context_.lock_holder(info_.inode)};
    ask.append_kind = kind_;
    ask.first_bytes = first_bytes;
    const std::shared_ptr<const Target> known = target_;
    Task<bus::LocateForAppend::Reply> asking = context_.master.change_aside(std::move(ask), what, deadline);
    auto flight = context_.locating_to_append.join({info_.inode, failed, kind_, first_bytes}, std::move(asking));
    std::string waiting = what;
    Result<bus::LocateForAppend::Reply> reply =
        co_await context_
            .await_master(std::move(flight.landing), bus::LocateForAppend::kind, std::move(waiting), deadline)
            .outcome();
    if (!reply) {
      if (context_.may_fly_again(flight.own, reply.error().code, deadline)) continue;
      co_await fail(std::move(reply));
    }
    if (reply->examine >= 0 && first_bytes == bus::LocateForAppend::FirstBytes::unexamined) {
      first_bytes = co_await examine(static_cast<std::uint32_t>(reply->examine), deadline);
      continue;
    }
    const bus::ChunkLayout& layout = reply->layout;
    if (layout.handle.value == 0 || layout.version.value == 0) {
      co_await fail(Code::malformed, "the master answered handle {} version {} for {}", layout.handle, layout.version,
                    info_.path);
    }
    bool older =
        target_ && (target_->layout.index > layout.index ||
                    (target_->layout.index == layout.index && version_of(target_->layout) > version_of(layout)));
    // An older chunk is right if no other answer can have overtaken this one: the master was restored.
    if (!older || (flight.own && target_ == known)) {
      target_ = std::make_shared<Target>(Target{std::move(reply->layout), reply->now_ms, context_.executor.now()});
    }
    co_return target_;
  }
}

// A chunk that is lost or has expired meanwhile must not stop the appends to the end of the file.
Task<bus::LocateForAppend::FirstBytes> FileAppender::examine(std::uint32_t index, Instant deadline) {
  const ChunkAt at{info_.inode, index, info_.path};
  writer_.reader().forget(at);
  Result<ReadResult> read = co_await writer_.reader().read_committed(at, 0, kRecordHeader, deadline).outcome();
  if (!read && is_temporary(read.error().code)) co_await fail(std::move(read));
  co_return classify(read ? read->bytes.view() : std::string_view());
}

void FileAppender::note_first_bytes(std::string_view bytes) { first_bytes_ = classify(bytes); }

Task<> FileAppender::push_parts(std::shared_ptr<Flight> flight) {
  const AppendBatch& batch = flight->batch;
  std::vector<bus::Member> chain = context_.replicas.order(flight->at->layout, context_.executor.now());
  context_.blocked_ports.rotate(chain, flight->first_hop, context_.executor.now());
  flight->pushed_to = chain.front();
  if (context_.settings.keys) context_.local_servers.note_use(chain.front());
  Backoff backoff;
  for (std::uint64_t offset = 0; offset < batch.bytes.size();) {
    bus::PushFragment part;
    part.id = flight->id;
    part.handle = flight->at->layout.handle;
    part.offset = offset;
    part.part = static_cast<std::uint32_t>(offset / kFragmentMax);
    part.payload = batch.bytes.slice(offset, kFragmentMax);
    auto first = batch.crcs.begin() + static_cast<std::ptrdiff_t>(offset / kBlockSize);
    std::size_t pieces = (part.payload.size() + kBlockSize - 1) / kBlockSize;
    part.crcs.assign(first, first + static_cast<std::ptrdiff_t>(pieces));
    offset += part.payload.size();
    while (true) {
      Result<> pushed = push(context_, chain, part);
      if (pushed) break;
      Duration wait = backoff.next(context_.random);
      // A long record fills the queue to the first member; the rest follows as the queue drains.
      if (pushed.error().code == Code::overloaded && context_.executor.now() + wait < batch.deadline) {
        co_await context_.executor.sleep(wait);
        continue;
      }
      flight->attempts.failed(server_text(chain.front()), pushed.error());
      ++flight->first_hop;
      flight->unreachable = chain.front().server;
      co_await fail(std::move(pushed));
    }
  }
}

Task<> FileAppender::recover(std::shared_ptr<Flight> flight, Error error, ServerId server) {
  Rule rule = rule_of(Trying::append, error.code);
  bool no_predecessor = rule.change == Change::predecessor && flight->previous == 0;
  ServerId primary = flight->at && server == flight->at->layout.primary ? server : ServerId{};
  bool again = flight->in_a_row.again(error.code, rule, primary) && !no_predecessor;
  if (error.code == Code::no_space && !context_.master.waits_for_space()) again = false;
  if (error.code == Code::invalid_argument) error.code = Code::conflict;  // the id was used for another request
  flight->unreachable = {};
  switch (rule.change) {
    case Change::first_hop:
      if (const std::optional<bus::Member> hop = std::exchange(flight->pushed_to, {}))
        context_.blocked_ports.note_lost_push(*hop, context_.executor.now());
      if (flight->first_hop++ > 0 && flight->batch.bytes.size() <= kFragmentMax) flight->along = true;
      break;
    case Change::primary:
      flight->failed = version_of(flight->at->layout);
      flight->unreachable = server;
      break;
    case Change::layout:
    case Change::space:
      flight->failed = version_of(flight->at->layout);
      break;
    case Change::chunk:
      flight->attempts.none_happened();
      flight->in_a_row.forward();
      flight->bound = false;
      flight->sealed = flight->at->layout.index;
      if (target_ && target_->layout.index <= *flight->sealed) target_.reset();
      break;
    default:
      break;
  }
  if (flight->failed.handle.value != 0) {
    const bus::ChunkLayout& layout = flight->at->layout;
    context_.layouts.drop(info_.inode, layout.index, flight->failed);
    bool used = target_ && target_->layout.index == layout.index && version_of(target_->layout) <= flight->failed;
    if (used) target_.reset();
  }
  Duration wait = flight->backoff.before_next(rule.pause, context_.random);
  if (!again || context_.executor.now() + wait >= flight->batch.deadline) {
    co_await fail(flight->attempts.give_up(error));
  }
  context_.meter.note_retry(Meter::Op::append, error.code);
  if (wait > Duration::zero()) co_await context_.executor.sleep(wait);
  if (rule.change != Change::predecessor) co_return;
  // Whatever the outcome of the earlier one is, this one may be sent after it.
  for (const std::shared_ptr<Flight>& earlier : flights_) {
    if (earlier->id.sequence != flight->previous || earlier == flight) continue;
    co_await earlier->landed.wait();  // it ends at its deadline unless it makes progress
    flight->batch.deadline = std::max(flight->batch.deadline, landed_at_ + context_.settings.deadline);
    break;
  }
  if (context_.executor.now() >= flight->batch.deadline) co_await fail(flight->attempts.give_up(error));
}

const FileAppender::Flight* FileAppender::before(const Flight& flight) const {
  const Flight* nearest = nullptr;
  for (const std::shared_ptr<Flight>& other : flights_) {
    if (other->id.sequence >= flight.id.sequence) continue;
    if (nearest == nullptr || other->id.sequence > nearest->id.sequence) nearest = other.get();
  }
  return nearest;
}

}  // namespace gfs::client
