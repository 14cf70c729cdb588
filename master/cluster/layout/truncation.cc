#include "master/cluster/layout/truncation.h"

#include <algorithm>
#include <ranges>

#include "base/after_effects.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "master/state/epoch.h"
#include "master/state/stepwise_copy.h"

namespace gfs::master {

namespace {

constexpr int kRoundsMax = 8;
constexpr std::size_t kReleasesAtOnce = 64;
constexpr Duration kLook = 10ms, kTurnTime = 5s;

// The id under which the log remembers the first step of a long truncation, while the request itself has no result yet.
RequestId first_step_of(RequestId request) {
  if (!request.client.nil()) request.client.bytes.front() ^= 0xff;
  return request;
}

// Returns the file that an earlier attempt of this request has left unfinished, or 0.
InodeId file_cut_by(const MasterState& state, RequestId request) {
  if (const ClientSessions::Record* step = state.sessions().find(first_step_of(request)); step && step->decision.ok())
    return step->decision.info.inode;
  for (const auto& [file, cut] : state.cuts().all()) {
    if (!request.client.nil() && cut.request == request) return file;
  }
  return {};
}

}  // namespace

Truncation::Cutting::Cutting(Truncation& owner, InodeId file) : owner_(owner), file_(file) {
  CHECK(!owner.cutting_.contains(file), "a file has one truncation at a time");
  owner.cutting_.insert(file);
  owner.last_begun_[file.value % owner.last_begun_.size()] = owner.state_.index() + ++owner.begun_;
}

struct Truncation::Request {
  bus::Truncate ask;  // its size is the address for this round
  bus::Caller caller;
  Target target;
  TruncateOp asked;
  std::uint32_t digest = digest_of(asked);

  std::unique_ptr<Cutting> cutting = nullptr;  // the path may lead to another file in the next round ...
  InodeId chosen = {};                         // ... unless this one may have lost bytes already
  bool begun = false;                          // bytes may be gone already
  Version failed = {};                         // of the chunk to cut
  std::string why = "other clients keep changing it";

  bool is_by_path() const { return target.inode.value == 0; }
  bool is_repeat(const MasterState& state) const { return state.repeated({caller.request, digest, 0}).has_value(); }
  // Another truncation or a seal may move the address of an offset.
  std::uint64_t address_in(const MasterState& state, InodeId file) const {
    return ask.gapless ? state.end_address(file, asked.size) : asked.size;
  }
  bool has_left_path(const MasterState& state) {
    if (begun && cutting) chosen = cutting->file();
    return is_by_path() && chosen.value != 0 && state.names().find(ask.path).value_or(InodeId{}) != chosen;
  }
};

struct Truncation::Round {
  int number = 0;
  TruncateOp op;
  InodeId file = {};       // 0: the path leads to none
  bool has_moved = false;  // the file has left the path since bytes were cut
};

Task<bus::FileInfo> Truncation::truncate(bus::Truncate ask, bus::Caller caller, Target target) {
  const std::uint64_t size_max = state_.chunk_size() * kChunksMax;
  if (ask.size > size_max) co_await fail(Code::too_large, "{} bytes: a file has at most {}", ask.size, size_max);
  TruncateOp asked;
  asked.path = ask.path;
  asked.inode = target.inode;
  asked.size = ask.size;
  Request request{.ask = std::move(ask), .caller = std::move(caller), .target = target, .asked = std::move(asked)};
  request.chosen = file_cut_by(state_, request.caller.request);
  for (int number = 0; number < kRoundsMax; ++number) {
    Round round{.number = number, .op = request.asked};
    co_await find_file(request, round);
    round.op.size = request.ask.size = request.address_in(state_, round.file);
    if (round.op.size > size_max)
      co_await fail(Code::too_large, "{} bytes: this file has at most {}", request.asked.size,
                    state_.offset_of(round.file, size_max));
    // The op itself refuses what is impossible, so that the log remembers the answer.
    if (may_cut(request, round.file) && !co_await take_file(&request, &round)) continue;
    if (round.op.inode.value != 0 && !co_await end_chunks(&request, &round)) continue;
    if (round.op.cut.value != 0 && !co_await cut_last_chunk(&request, &round)) continue;
    if (std::optional<bus::FileInfo> info = co_await log_size(&request, &round)) co_return std::move(*info);
  }
  co_return fail(request.begun ? Code::replica_failed : Code::unavailable, "{} cannot be truncated: {}",
                 request.ask.path, request.why);
}

Result<> Truncation::find_file(Request& request, Round& round) const {
  const Target& target = request.target;
  const bool is_repeat = request.is_repeat(state_);
  if (!request.is_by_path()) {
    round.op.inode = {};
    request.ask.path = state_.names().path_of(target.inode);
    if (!target.nameless) round.op.path = request.ask.path;
    const bool reachable = target.nameless ? !state_.names().nameless_path(target.inode) : !round.op.path.empty();
    if (!reachable && !is_repeat) {
      Error removed{Code::not_found, fmt::format("the file (inode {}) was removed", target.inode), {}};
      return fail(request.begun ? after_effects(std::move(removed), "bytes may have been truncated")
                                : std::move(removed));
    }
  }
  round.has_moved = request.has_left_path(state_);
  if (round.has_moved && !is_repeat && request.ask.size == 0)
    return fail(Code::replica_failed, "{} was renamed or replaced while it was being truncated", request.ask.path);
  if (round.has_moved) round.op.path.clear();
  round.file = target.nameless   ? target.inode
               : round.has_moved ? request.chosen
                                 : state_.names().find(request.ask.path).value_or(InodeId{});
  return {};
}

bool Truncation::may_cut(const Request& request, InodeId file) const {
  const Namespace& names = state_.names();
  if (file.value == 0 || request.is_repeat(state_) || !names.file(file) || !names.check_changeable(file)) return false;
  return request.ask.size == 0 || request.ask.size >= names.retention().begin(file);
}

// Shared chunks are frozen, and check_writable() keeps writers from getting others. A retry compares again, because
// writers may have continued since the earlier attempt.
Result<> Truncation::check_copy(const Request& request, InodeId file) {
  const InodeId copy = request.target.copy;
  if (copy.value == 0 || copied_.contains(file)) return {};
  const auto first = static_cast<std::uint32_t>(request.ask.size / state_.chunk_size());
  if (state_.chunks().range(file, first, kChunksMax) != state_.chunks().range(copy, first, kChunksMax))
    return fail(Code::conflict, "{} was written after it was copied", request.ask.path);
  copied_.insert(file);
  return {};
}

Result<> Truncation::check_writable(InodeId file) const {
  return copied_.contains(file) ? fail(Code::unavailable, "file {} is being truncated", file) : Result<>();
}

Task<bool> Truncation::take_file(Request* request, Round* round) {
  const InodeId file = round->file;
  const std::uint64_t size = request->ask.size, rest = size % state_.chunk_size();
  if (!request->cutting || request->cutting->file() != file) {
    request->cutting.reset();
    request->cutting = co_await take_turn(file);
    if (state_.names().inode(file) == nullptr || request->is_repeat(state_)) co_return false;
    if (size != request->address_in(state_, file)) co_return false;
    // From here on, a fence waits for this truncation.
    co_await state_.mounts().check_holder(request->target.holder);
  }
  if (const UnfinishedCuts::Cut* earlier = state_.cuts().find(file)) {
    // The earlier one's chunk may be lost, which must not keep the file from being emptied.
    const bool replaces = size == earlier->size || (size < earlier->size && rest == 0);
    request->begun = request->begun || size == earlier->size;
    // The copy cannot be compared with a file that may be half cut.
    const bool awaits_comparison = request->target.copy.value != 0 && !copied_.contains(file);
    if (!replaces || awaits_comparison) {
      co_await conclude_marked(file);
      co_return false;
    }
  }
  co_await check_copy(*request, file);
  round->op.inode = file;
  if (rest == 0) co_return true;
  const auto index = static_cast<std::uint32_t>(size / state_.chunk_size());
  const Result<ChunkHandle> last = co_await copies_.own_chunk(file, index).outcome();
  if (!last && !request->begun && last.error().code == Code::no_space) co_await fail(last.error());
  if (!last) co_return co_await pause_after(request, last.error());
  round->op.cut = *last;
  co_return true;
}

Task<bool> Truncation::end_chunks(Request* request, Round* round) {
  TruncateOp& op = round->op;
  CHECK(cutting_.contains(op.inode), "only the truncation whose turn it is ends the chunks of a file");
  request->begun = request->begun || lost_chunks(op.inode, op.size).size() > settings_.cut_max;
  Result<std::vector<EndedChunk>> ended =
      co_await end_lost_chunks(op.path, op.inode, op.size, request->caller.request).outcome();
  if (!ended) {
    PROBE("a chunk that a cut takes away could not be ended at the first try");
    co_return co_await pause_after(request, ended.error());
  }
  op.ended = *std::move(ended);
  co_return true;
}

Task<bool> Truncation::cut_last_chunk(Request* request, Round* round) {
  TruncateOp& op = round->op;
  const Result<> ready = co_await activator_.make_writable(op.cut, request->failed).outcome();
  if (!ready) co_return co_await pause_after(request, ready.error());
  const std::optional<Chunk> chunk = state_.chunks().find(op.cut);
  const Server* primary = chunk ? servers_.find(chunk->configuration.primary) : nullptr;
  if (primary == nullptr || activator_.must_be_frozen(op.cut, *chunk)) co_return false;
  op.version = chunk->configuration.version;
  bus::Peer peer = bus::Peer::on(primary->route);
  const NoteCutOp note{op.inode, op.size, op.cut, request->caller.request, request->digest};
  if (const Result<> noted = co_await note_cut(note, request->is_by_path()).outcome(); !noted) {
    request->begun = request->begun || noted.error().outcome() == Outcome::may_have_happened;
    co_return co_await pause_after(request, noted.error());
  }
  request->begun = true;
  const std::uint64_t rest = op.size % state_.chunk_size();
  CHECK(cutting_.contains(op.inode) && rest > 0, "only the chunk in which a marked file will end is cut");
  const bus::TruncateChunk cut{op.cut, op.version, rest, next_number(round->number), ctime_of_cut(op.inode)};
  const Result<bus::Done> done = co_await endpoint_.call(std::move(peer), cut).outcome();
  if (done) co_return true;
  PROBE("a chunk could not be cut at the first try");
  request->failed = op.version;
  co_return co_await pause_after(request, done.error());
}

Task<std::optional<bus::FileInfo>> Truncation::log_size(Request* request, Round* round) {
  TruncateOp& op = round->op;
  const bus::Caller& caller = request->caller;
  if (op.size != request->address_in(state_, round->file)) co_return std::nullopt;
  if (request->target.nameless || round->has_moved) {
    op.inode = round->file;
  } else if (request->has_left_path(state_) ||
             (!request->is_by_path() && state_.names().path_of(request->target.inode) != op.path)) {
    co_return std::nullopt;  // it was renamed meanwhile
  }
  Result<Decision> decided =
      co_await journal_.commit(std::move(op), caller.request, request->digest, caller.index).outcome();
  if (!decided && decided.error().code == Code::conflict) co_return std::nullopt;
  if (!decided && request->begun)
    co_await fail(after_effects(std::move(decided).error(), "bytes may have been truncated"));
  Decision cut = co_await std::move(decided);
  cut.info.path = std::move(request->ask.path);
  co_return std::move(cut.info);
}

Task<bool> Truncation::pause_after(Request* request, Error error) {
  request->why = error.text();
  co_await endpoint_.executor().sleep(kAgain);
  co_return false;
}

Task<std::unique_ptr<Truncation::Cutting>> Truncation::take_turn(InodeId file) {
  for (const Instant until = now() + kTurnTime;;) {
    co_await freezer_.wait_until_writable(file);
    if (!cutting_.contains(file)) co_return std::make_unique<Cutting>(*this, file);
    if (now() >= until) co_await fail(Code::unavailable, "file {} is still being truncated", file);
    co_await endpoint_.executor().sleep(kLook);
  }
}

// A cut beyond the logged size removes only unsynced bytes, which a crash may remove as well. It needs a note only to
// keep the retry of a request by path from cutting a second file.
Task<> Truncation::note_cut(NoteCutOp op, bool by_path) {
  const Inode* file = state_.names().inode(op.inode);
  const UnfinishedCuts::Cut* noted = state_.cuts().find(op.inode);
  if (file == nullptr || (op.size >= file->size && !by_path) || (noted != nullptr && noted->chunk == op.chunk))
    co_return;
  if (!MUTANT("cut_not_noted")) (void)co_await journal_.commit(op);
}

std::int64_t Truncation::ctime_of_cut(InodeId file) const {
  const Inode* inode = state_.names().inode(file);
  if (inode == nullptr || MUTANT("truncation_not_recorded")) return 0;
  const UnfinishedCuts::Cut* noted = state_.cuts().find(file);
  return std::max<std::int64_t>(inode->ctime_ns, noted != nullptr ? noted->ctime_ns : 1);
}

std::uint64_t Truncation::next_number(int round) {
  last_cut_ =
      std::max(last_cut_ + 1, cuts_of(settings_.epoch) + (state_.index() << 8) + static_cast<std::uint64_t>(round));
  return last_cut_;
}

Task<> Truncation::wait_for_cuts(std::vector<InodeId> files, Instant until) {
  auto cut = [&] { return std::ranges::any_of(files, [this](InodeId file) { return cuts(file); }); };
  while ((!cutting_.empty() || !state_.cuts().all().empty()) && cut()) {
    if (now() >= until) co_await fail(Code::unavailable, "files in it keep being truncated");
    co_await endpoint_.executor().sleep(kLook);
  }
}

bool Truncation::cuts_within(InodeId head) const {
  const auto is_within = [&](InodeId file) { return state_.names().is_within(file, head); };
  return std::ranges::any_of(cutting_, is_within) ||
         std::ranges::any_of(std::views::keys(state_.cuts().all()), is_within);
}

std::vector<ChunkHandle> Truncation::lost_chunks(InodeId file, std::uint64_t size) const {
  const std::uint64_t first = (size + state_.chunk_size() - 1) / state_.chunk_size();
  return state_.chunks().range(file, static_cast<std::uint32_t>(first), kChunksMax);
}

Task<std::vector<EndedChunk>> Truncation::end_lost_chunks(std::string path, InodeId file, std::uint64_t size,
                                                          RequestId request) {
  while (true) {
    std::vector<ChunkHandle> last = lost_chunks(file, size);
    const bool all = last.size() <= settings_.cut_max;
    if (!all) last.erase(last.begin(), last.end() - static_cast<std::ptrdiff_t>(settings_.cut_max));
    co_await end_all(last);
    std::vector<EndedChunk> ended;
    for (ChunkHandle handle : last) {
      if (auto found = ended_.find(handle); found != ended_.end()) ended.push_back({handle, found->second});
    }
    if (all) co_return ended;
    PROBE("a long file is cut in steps");
    const std::optional<Chunk> first = state_.chunks().find(last.front());
    if (!first) continue;
    TruncateOp step;
    step.path = path;
    step.inode = file;
    step.size = first->index * state_.chunk_size();
    step.ended = std::move(ended);
    step.partly = true;
    const RequestId id = first_step_of(request);
    (void)co_await journal_.commit(std::move(step), state_.repeated({id, 0, 0}) ? RequestId{} : id);
  }
}

Task<> Truncation::end_all(std::vector<ChunkHandle> handles) {
  std::vector<Task<>> releases;
  for (auto at = handles.begin(); at != handles.end();) {
    for (; at != handles.end() && releases.size() < kReleasesAtOnce; ++at) {
      const std::optional<Chunk> chunk = state_.chunks().find(*at);
      if (!chunk || chunk->shared() || awaits_copy(state_.names(), chunk->inode)) continue;  // frozen
      auto ended = ended_.find(*at);
      if (ended != ended_.end() && ended->second == chunk->configuration.version) continue;
      releases.push_back(end(*at));
    }
    if (releases.empty()) continue;
    std::vector<Result<>> results = co_await all_of(std::exchange(releases, {}));
    for (Result<>& result : results) co_await std::move(result);
  }
}

// The answer of the primary is enough only if its version is active: while a version is merely logged, the primary
// before it may go on with all members. A primary that released a version never leads it again.
//
// A primary that does not answer may serve its clients as before. Then another member has to lead, and end, or the
// session of the last primary has to be certainly over.
Task<> Truncation::end(ChunkHandle handle) {
  std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (!chunk) co_return;
  Result<> ready;
  if (!active_.is_led(handle, *chunk)) ready = co_await activator_.make_writable(handle).outcome();
  chunk = state_.chunks().find(handle);
  if (!chunk) co_return;
  const Configuration configuration = chunk->configuration;
  const bool was_active = active_.has(handle, configuration.version);
  if (ready && active_.is_led(handle, *chunk)) {
    co_await orders_.release(configuration.primary, handle, configuration.version);
    active_.forget(handle);
  } else if (const Duration left = orders_.session_left(configuration.primary); !was_active || left > Duration{}) {
    co_await fail(Code::unavailable, "chunk {} version {}: its primary, server {}, does not end it: {}", handle,
                  configuration.version, configuration.primary, ready ? "it went away" : ready.error().message);
  }
  ended_[handle] = configuration.version;
}

}  // namespace gfs::master
