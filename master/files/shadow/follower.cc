#include "master/files/shadow/follower.h"

#include <algorithm>
#include <utility>

#include "base/encoding/crc32c.h"
#include "base/log.h"
#include "base/probe.h"
#include "bus/retry.h"
#include "master/log/checkpoint/frozen_state.h"

namespace gfs::master {

namespace {

constexpr bus::Retry kPauses{bus::Retry::Kind::jittered, 100ms, 2s, 0};
constexpr std::uint32_t kBytesAtOnce = 1 << 20;
constexpr std::uint64_t kBlock = 64 << 10;
constexpr std::uint64_t kChunkMax = std::uint64_t{64} << 30;
constexpr Duration kPatience = 3s;  // longer than a master needs for a restart, or a group for an election
// A master that had everything so long after the shadow's last entry came must have that entry, too. Before that its
// leader's message may have been overtaken.
constexpr Duration kOvertaken = 10s;
constexpr std::int64_t kBehindMax = std::int64_t{365} * 24 * 3600 * 1000;

// The master may be back, or less busy, a moment later.
bool may_pass(Code code) {
  switch (code) {
    case Code::unreachable:
    case Code::lost_link:
    case Code::deadline:
    case Code::expired:
    case Code::overloaded:
    case Code::unavailable:
    case Code::shutting_down:
    case Code::cancelled:
      return true;
    default:
      return false;
  }
}

std::vector<bus::Address> addresses_of(const bus::Address& first, const std::vector<bus::Address>& others) {
  std::vector<bus::Address> all = {first};
  all.insert(all.end(), others.begin(), others.end());
  return all;
}

}  // namespace

Follower::Follower(bus::Endpoint& endpoint, Settings settings, KeptCopy* kept)
    : endpoint_(endpoint),
      settings_(std::move(settings)),
      kept_(kept),
      masters_(addresses_of(settings_.master, settings_.others)),
      known_at_(now()) {}

std::string Follower::lack() const {
  if (!last_error_.empty()) return last_error_;
  if (!state_ && to_fetch_ > 0) return fmt::format("{} of {} bytes of a checkpoint are here", fetched_, to_fetch_);
  if (state_ && goal_ > 0) return fmt::format("{} of {} log entries are here", index_, goal_);
  return "it has just started";
}

Task<> Follower::open() {
  if (kept_ == nullptr) co_return;
  const std::optional<KeptCopy::Place> place = co_await kept_->open(state_);
  if (!place) co_return;
  endpoint_.set_cluster(place->cluster);
  chunk_size_ = place->chunk_size;
  epoch_ = place->epoch;
  term_ = place->term;
  index_ = goal_ = place->index;
  digest_ = place->digest;
  // It lacks nothing that is older than its last entry.
  const WallMs silent = std::clamp<WallMs>(endpoint_.executor().wall_now() - state_->shown_time(), 0, kBehindMax);
  known_at_ = now() - std::chrono::milliseconds(silent);
  caught_up_ = index_ > 0;
}

Task<> Follower::keep(std::vector<std::string> entries) {
  if (kept_ == nullptr) co_return;
  Result<> done = co_await kept_->append(term_, std::move(entries)).outcome();
  broken_ = !done && done.error().code != Code::no_space;
  co_await std::move(done);
}

Task<> Follower::keep_checkpoint() {
  if (kept_ == nullptr) co_return;
  unkept_ = true;
  const KeptCopy::Place here{endpoint_.cluster(), chunk_size_, epoch_, term_, index_, 0};
  Result<> done = co_await kept_->begin(here, *state_).outcome();
  broken_ = !done && done.error().code != Code::no_space;
  unkept_ = !done;
  co_await std::move(done);
}

Task<> Follower::run() {
  int attempt = 0;
  while (true) {
    const Instant before = served_at_;
    Result<> ended = co_await follow().outcome();
    if (served_at_ != before) attempt = 0;
    if (broken_) co_await std::move(ended);
    Error error = std::move(ended).error();  // follow() ends only with an error
    // The master belongs to another cluster than the one that this shadow named.
    if (error.code == Code::wrong_cluster && !endpoint_.cluster().nil()) error = reject(error.message).error();
    note_failure(error);
    co_await endpoint_.executor().sleep(kPauses.delay(attempt++, endpoint_.random()));
    if (gives_up()) masters_.go_to_next();
  }
}

bool Follower::gives_up() const { return masters_.has_others() && now() - served_at_ >= kPatience; }

void Follower::note_served() {
  served_at_ = now();
  last_error_.clear();
}

void Follower::note_failure(const Error& error) {
  last_error_ = error.text();
  if (std::exchange(failing_, true)) return;
  log::warn("master_not_followed", {{"master", master()}, {"index", index_}, {"why", last_error_}});
}

Task<> Follower::follow() {
  if (endpoint_.cluster().nil()) co_await greet();
  if (!state_ && kept_ != nullptr) co_await kept_->set_aside();
  if (!state_) co_await load_checkpoint();
  if (unkept_) co_await keep_checkpoint();
  while (true) co_await step();
}

Task<> Follower::greet() {
  bus::Hello hello{"gfs-master " GFS_VERSION};
  bus::CallOptions options{settings_.call_deadline};
  bus::Peer peer = bus::Peer::at(master());
  bus::Hello::Reply reply = co_await endpoint_.call(std::move(peer), std::move(hello), options);
  const bool sound = reply.chunk_size > 0 && reply.chunk_size <= kChunkMax && reply.chunk_size % kBlock == 0;
  if (reply.cluster.nil() || !sound) {
    co_await fail(Code::malformed, "{} says cluster {} and chunks of {} bytes", master(), reply.cluster,
                  reply.chunk_size);
  }
  served_at_ = now();
  masters_.learn(std::move(reply.masters));
  chunk_size_ = reply.chunk_size;
  endpoint_.set_cluster(reply.cluster);
}

std::unexpected<Error> Follower::reject(std::string why) {
  if (masters_.reject()) return start_over(std::move(why));
  return fail(
      Code::conflict,
      "{} has another log than the one that was followed before: {}. If that is the right one now, restart this "
      "shadow",
      master(), why);
}

std::unexpected<Error> Follower::start_over(std::string why) {
  log::warn("shadow_begins_anew", {{"master", master()}, {"index", index_}, {"why", why}});
  endpoint_.set_cluster({});
  masters_.accept();
  state_.reset();
  caught_up_ = false;
  known_at_ = now();
  index_ = epoch_ = term_ = goal_ = digest_ = 0;
  ++restarts_;
  return fail(Code::conflict, "it starts over: {}", why);
}

Task<> Follower::step() {
  bus::ShipLog ask{epoch_, index_, digest_, kBytesAtOnce, static_cast<std::uint32_t>(to_ms(settings_.wait))};
  bus::CallOptions options{settings_.wait + settings_.call_deadline};
  bus::Peer peer = bus::Peer::at(master());
  const Instant asked = now();
  bus::ShipLog::Reply reply = co_await endpoint_.call(std::move(peer), std::move(ask), options);
  std::optional<Instant> complete_at;
  if (reply.behind_ms >= 0) {
    // The master answered at this time or later.
    const Instant answered = std::min(asked + std::chrono::milliseconds(reply.waited_ms), now());
    complete_at = answered - std::chrono::milliseconds(std::min(reply.behind_ms, kBehindMax));
  }
  co_await check(reply, complete_at);
  masters_.accept();
  epoch_ = reply.epoch;
  term_ = reply.term;
  goal_ = reply.last;
  if (index_ + 1 < reply.oldest) {
    co_await load_checkpoint();
    co_return;
  }
  co_await apply(reply);
  if (!reply.sizes.empty()) note_served();
  if (index_ == reply.last) co_await note_level(complete_at);
}

Result<> Follower::note_level(std::optional<Instant> complete_at) {
  std::vector<bus::Address> members;
  for (const bus::MasterInfo& one : state_->masters()) {
    if (!one.address.empty()) members.push_back(one.address);
  }
  masters_.learn(std::move(members));
  if (!complete_at)
    return fail(Code::unavailable, "{} has not heard from the leader of its group since it started", master());
  known_at_ = caught_up_ ? std::max(known_at_, *complete_at) : *complete_at;
  const bool first = !std::exchange(caught_up_, true);
  const Duration silent = now() - *complete_at;
  if (silent >= kPatience)
    return fail(Code::unavailable, "{} has not heard from the leader of its group for {} s", master(),
                to_ms(silent) / 1000);
  note_served();
  if (first || failing_) log::info("master_followed", {{"master", master()}, {"index", index_}});
  failing_ = false;
  return {};
}

Result<> Follower::check_epoch(std::uint64_t epoch) {
  if (epoch_ == 0 || epoch == epoch_) return {};
  std::string why = fmt::format("the log's epoch is {}, and was {}", epoch, epoch_);
  // What went on in a later epoch is the cluster's log. An earlier one may be a master that was given up.
  return epoch > epoch_ ? start_over(std::move(why)) : reject(std::move(why));
}

Result<> Follower::check(const bus::ShipLog::Reply& reply, std::optional<Instant> complete_at) {
  if (Result<> same = check_epoch(reply.epoch); !same) return same;
  if (reply.last < index_) {
    const std::string why =
        fmt::format("the log ends with index {}, but index {} was received before", reply.last, index_);
    const bool alone = reply.behind_ms == 0;
    if (alone || (complete_at && *complete_at >= grown_at_ + kOvertaken)) return reject(why);
    return fail(Code::unavailable, "{} does not know yet what its group has committed: {}", master(), why);
  }
  if (reply.other)
    return reject(fmt::format("entry {} of the log differs from the one that was received before", index_));
  if (!reply.sizes.empty() && reply.first != index_ + 1)
    return reject(fmt::format("entry {} was received where {} is the next one", reply.first, index_ + 1));
  return {};
}

Task<> Follower::apply(const bus::ShipLog::Reply& reply) {
  std::vector<std::string> entries;
  std::vector<std::optional<Op>> ops;
  std::size_t at = 0;
  for (std::uint32_t size : reply.sizes) {
    const std::uint64_t index = index_ + 1 + ops.size();
    if (size > reply.payload.size() - at) co_await fail(Code::malformed, "entry {} of the log is cut off", index);
    const Bytes bytes = reply.payload.slice(at, size);
    at += size;
    ops.emplace_back();
    entries.push_back(bytes.str());
    if (size == 0) continue;
    Result<Op> op = decode_op(bytes);
    if (!op) {
      co_await fail(op.error().code, "entry {} of the log cannot be read (is the master a newer program?): {}", index,
                    op.error().message);
    }
    ops.back() = std::move(*op);
  }
  if (ops.empty()) co_return;
  const std::uint32_t digest = crc32c(entries.back());
  co_await keep(std::move(entries));
  for (const std::optional<Op>& op : ops) {
    ++index_;
    if (op) state_->apply(*op, index_);
  }
  digest_ = digest;
  grown_at_ = now();
  (void)state_->take_dropped();  // a shadow deletes no replicas
  if (kept_ != nullptr) kept_->tick();
}

Task<bus::FetchCheckpoint::Reply> Follower::fetch(std::uint64_t index, std::uint64_t offset) {
  for (int attempt = 0;; ++attempt) {
    bus::FetchCheckpoint ask{index, offset};
    bus::CallOptions options{settings_.call_deadline};
    bus::Peer peer = bus::Peer::at(master());
    Result<bus::FetchCheckpoint::Reply> piece =
        co_await endpoint_.call(std::move(peer), std::move(ask), options).outcome();
    if (!piece && (!may_pass(piece.error().code) || gives_up())) co_await fail(std::move(piece));
    if (piece) {
      note_served();
      co_await check_epoch(piece->epoch);
      co_return std::move(*piece);
    }
    note_failure(piece.error());
    co_await endpoint_.executor().sleep(kPauses.delay(attempt, endpoint_.random()));
  }
}

Task<> Follower::load_checkpoint() {
  bus::FetchCheckpoint::Reply piece = co_await fetch(0, 0);
  if (piece.index == 0) {
    if (state_) co_await fail(Code::unavailable, "the log does not reach back to index {}", index_ + 1);
    state_.emplace(chunk_size_);
    epoch_ = piece.epoch;
    co_await keep_checkpoint();
    co_return;
  }
  log::info("shadow_fetches_checkpoint",
            {{"master", master()}, {"index", piece.index}, {"bytes", piece.size}, {"from", index_}});
  StateLoader loader(chunk_size_);
  CheckpointDecoder decoder([&loader](PieceKind kind, std::string_view bytes) { return loader.add(kind, bytes); });
  const std::uint64_t index = piece.index, epoch = piece.epoch;
  to_fetch_ = piece.size;
  for (fetched_ = 0;;) {
    co_await decoder.feed(piece.payload.view());
    fetched_ += piece.payload.size();
    if (fetched_ >= to_fetch_) break;
    piece = co_await fetch(index, fetched_);
    if (piece.index != index || piece.epoch != epoch || piece.size != to_fetch_ || piece.payload.empty())
      co_await fail(Code::conflict, "the checkpoint of index {} changed while it was fetched", index);
  }
  co_await decoder.finish();
  const CheckpointHeader& header = decoder.header();
  if (header.cluster != endpoint_.cluster() || header.epoch > epoch || header.index != index)
    co_await fail(Code::corrupt, "the checkpoint of index {} has another header", index);
  epoch_ = epoch;
  term_ = std::max(term_, header.term);
  co_await adopt(header, loader.finish());
  co_await keep_checkpoint();
}

Result<> Follower::adopt(const CheckpointHeader& header, Result<MasterState> loaded) {
  if (!loaded) return fail(std::move(loaded));
  if (loaded->index() != header.index || header.index < index_)
    return fail(Code::corrupt, "a checkpoint of index {} after index {}", loaded->index(), index_);
  PROBE("a shadow began with a checkpoint");
  state_.emplace(std::move(*loaded));
  unkept_ = kept_ != nullptr;
  index_ = header.index;
  grown_at_ = now();
  digest_ = 0;
  ++checkpoints_loaded_;
  return {};
}

}  // namespace gfs::master
