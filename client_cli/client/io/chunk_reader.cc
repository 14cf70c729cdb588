#include "client_cli/client/io/chunk_reader.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/runtime/scoped_timer.h"
#include "base/runtime/wait_list.h"
#include "base/scope_exit.h"
#include "bus/messages/client/chunkserver.h"
#include "bus/messages/client/snapshot.h"
#include "client_cli/client/cluster/fragments.h"
#include "client_cli/client/io/lost_data.h"

namespace gfs::client {

namespace {

constexpr std::uint32_t kPage = 16;       // layouts asked for at a time, for a read
constexpr std::uint32_t kPageBack = 256;  // and when searching backwards for the last byte
constexpr Duration kLookAgain = 1s;       // at a file that is followed and does not grow
constexpr std::uint64_t kHedgedUnprobedMax = 32 << 10;
constexpr Duration kLengthDeadline = 500ms;  // of one try to learn a chunk's length

bus::ChunkLayout hole_at(std::uint32_t index, std::uint64_t file_size, std::uint64_t chunk_size) {
  bus::ChunkLayout hole;
  hole.index = index;
  hole.length = std::min(chunk_size, file_size - std::min(file_size, index * chunk_size));
  return hole;
}

bool at_fault(Code code) { return code == Code::unreachable || code == Code::lost_link || code == Code::deadline; }

bool lacks_bytes(Code code) { return code == Code::not_found || code == Code::missing_data; }

// Returns whether the master has found that all replicas end at `synced`, although more bytes were synced.
bool is_known_short(const bus::ChunkLayout& layout) {
  return layout.synced >= 0 && std::cmp_less(layout.synced, layout.offset + layout.min_length);
}

// Returns the result of a read for which no replica has to be asked.
std::optional<ReadResult> read_from_layout(const bus::ChunkLayout& layout, std::uint64_t offset, std::uint64_t size) {
  if (layout.handle.value != 0 && !((layout.packed || layout.sealed) && offset >= layout.length)) return std::nullopt;
  ReadResult empty{{}, layout.sealed && !layout.packed, layout.handle, layout.version};
  empty.kind = classify_read(layout, offset, size, empty);
  return empty;
}

// Counts the answers of one round through the replicas of a chunk.
struct LossEvidence {
  std::size_t lacking = 0, undecided = 0;

  void note(Code code) { ++(lacks_bytes(code) ? lacking : undecided); }
  bool is_unanimous() const { return lacking > 0 && undecided == 0; }
};

}  // namespace

Bytes zeros(std::uint64_t size) {
  // Never destroyed, because clients keep running while the process exits.
  static const Bytes& kZeros = *new Bytes(Bytes::of(std::string(kFragmentMax, '\0')));
  return size <= kFragmentMax ? kZeros.slice(0, size) : Bytes::of(std::string(size, '\0'));
}

Bytes extended(Bytes bytes, std::uint64_t size) {
  if (bytes.size() == size) return bytes;
  if (bytes.empty()) return zeros(size);
  std::string longer(bytes.view());
  longer.resize(size, '\0');
  return Bytes::of(std::move(longer));
}

Task<ReadResult> ChunkReader::try_read(ChunkAt at, std::uint64_t offset, std::uint64_t size, Instant deadline) {
  Result<ReadResult> whole = co_await read_whole(at, offset, size, deadline).outcome();
  const bool one_block = size <= kBlockSize - offset % kBlockSize;
  const bool in_time = context_.executor.now() < deadline;
  if (whole || whole.error().code != Code::corrupt || one_block || !in_time) co_return co_await std::move(whole);
  ReadResult out;
  std::string bytes;
  while (bytes.size() < size) {
    const std::uint64_t from = offset + bytes.size();
    const std::uint64_t piece = std::min(kBlockSize - from % kBlockSize, size - bytes.size());
    Result<ReadResult> block = co_await read_whole(at, from, piece, deadline).outcome();
    // A timeout in the last moments says less than the first error.
    if (!block && block.error().code == Code::deadline) co_return co_await std::move(whole);
    const std::uint64_t gaps = out.gaps;
    out = co_await std::move(block);
    if (out.bytes.empty()) out.gaps = gaps;
    bytes += out.bytes.view();
    if (out.bytes.size() < piece) break;
  }
  PROBE("replicas with bad blocks in different places were read together");
  out.bytes = Bytes::of(std::move(bytes));
  co_return out;
}

Task<ReadResult> ChunkReader::read_whole(ChunkAt at, std::uint64_t offset, std::uint64_t size, Instant deadline) {
  Attempts attempts(fmt::format("read of {} bytes at {} of {}", size, offset, at.text()));
  Backoff backoff;
  InARow in_a_row;
  ChunkVersion version;
  std::set<ServerId> damaged;  // of this handle
  bool lost = false;           // according to the last complete round
  for (bool first_round = true;; first_round = false) {
    Result<bus::ChunkLayout> layout = co_await locate(at, deadline).outcome();
    if (!layout) {
      attempts.failed("master", layout.error());
      co_await fail(
          attempts.give_up(lost && context_.executor.now() >= deadline ? note_lost(version) : layout.error()));
    }
    if (std::optional<ReadResult> empty = read_from_layout(*layout, offset, size)) co_return std::move(*empty);
    const ChunkVersion before = std::exchange(version, version_of(*layout));
    if (version > before) in_a_row.forward();
    if (version.handle != before.handle) damaged.clear();
    Error last{Code::unavailable, fmt::format("chunk {} has no replica at the moment", layout->handle), {}};
    bool may_recover = layout->members.empty();
    LossEvidence evidence;
    bool only_old_layout = false, unsure = false;
    std::optional<Error> open;  // of a replica that may have the bytes but could not answer now
    std::vector<bus::Member> members = context_.members_for(at.inode, *layout);
    context_.replicas.spread(members, context_.executor.now());
    const bool bad = std::erase_if(members, [&](const bus::Member& one) { return damaged.contains(one.server); }) > 0;
    if (bad) last = {Code::corrupt, fmt::format("chunk {}: every replica that answers is damaged", layout->handle), {}};
    while (!members.empty() && context_.executor.now() < deadline) {
      std::optional<bus::Member> second;
      if (members.size() > 1) second = members[1];
      const Instant asked = context_.executor.now();
      std::vector<Tried> tries =
          co_await read_hedged(members.front(), std::move(second), at, *layout, offset, size, deadline);
      deadline = context_.extended(deadline, asked, bus::ReadChunk::kind);
      for (Tried& one : tries) {
        std::erase_if(members, [&](const bus::Member& other) { return other.server == one.member.server; });
        if (one.got) {
          const Instant late = context_.after_progress(deadline);  // its bytes may have taken until the deadline
          one.got = co_await accept(at, *layout, offset, size, std::move(*one.got), late).outcome();
          if (one.got) co_return std::move(*one.got);
        }
        attempts.failed(server_text(one.member), one.got.error());
        last = std::move(one.got).error();
        if (last.code != Code::corrupt) evidence.note(last.code);
        if (last.code == Code::corrupt) {
          damaged.insert(one.member.server);
          log::write_limited(log::Level::warn, "replica_damaged",
                             {{"server", one.member.server}, {"chunk", layout->handle}, {"reason", last.message}});
        } else {
          Rule rule = rule_of(Trying::read, last.code);
          may_recover = may_recover || rule.change != Change::give_up;
          if (rule.change != Change::give_up) open = last;
          bool again = in_a_row.again(last.code, rule);
          if (rule.change != Change::give_up && !again) co_await fail(attempts.give_up(last));
        }
        if (!members.empty()) context_.meter.note_retry(Meter::Op::read, last.code);
        unsure = unsure || last.code == Code::unavailable;
        only_old_layout = only_old_layout || last.code == Code::stale_version || lacks_bytes(last.code);
      }
    }
    if (!layout->members.empty() && (!damaged.empty() || !first_round)) {
      Others others = co_await read_from_others(at, *layout, offset, size, deadline);
      if (others.got) co_return std::move(*others.got);
      may_recover = may_recover || others.open;
      if (others.open) evidence.note(others.open->code);
      if (others.open) open = std::move(others.open);
      for (auto& [member, error] : others.failed) {
        attempts.failed(server_text(member), error);
        if (error.code == Code::corrupt) damaged.insert(member.server);
      }
    }
    if (!damaged.empty() && size > kBlockSize - offset % kBlockSize && context_.executor.now() < deadline) {
      co_await fail(attempts.give_up({Code::corrupt, "a replica is damaged, and no other one has all of it", {}}));
    }
    if (open && last.code == Code::corrupt) last = std::move(*open);  // bytes are lost only if every replica's are bad
    if (layout->members.empty()) attempts.failed("master", last);
    context_.layouts.drop(at.inode, at.index, version);
    bool pause = !(first_round && only_old_layout);
    Duration wait = pause ? backoff.next(context_.random) : Duration::zero();
    bool all_damaged = !may_recover && !first_round;  // the layout was asked for again, and named no other replica
    bool hopeless = !may_recover && damaged.empty();
    if (context_.executor.now() < deadline) lost = !first_round && evidence.is_unanimous();
    if (all_damaged || hopeless || context_.executor.now() + wait >= deadline || (lost && lost_.contains(version))) {
      if (MUTANT("lost_chunk_is_not_found")) co_await fail(attempts.give_up(last));
      if (lacks_bytes(last.code)) last.code = Code::unavailable;
      co_await fail(attempts.give_up(lost ? note_lost(version) : last));
    }
    context_.meter.note_retry(Meter::Op::read, last.code);
    if (pause) co_await context_.executor.sleep(wait);
    Instant soon = std::min(deadline, context_.executor.now() + context_.settings.call_deadline);
    if (unsure) (void)co_await make_active(at, attempts, soon).outcome();
  }
}

namespace {

// Two reads at the same time; the first success ends the race.
template <class T>
struct Race {
  std::optional<Result<T>> first, second;
  bool both = false;  // were begun
  WaitList<> ended;

  bool over() const {
    if ((first && *first) || (second && *second)) return true;
    return first && (!both || second);
  }
  void end(std::optional<Result<T>>& slot, Result<T> result) {
    slot = std::move(result);
    ended.tell();
  }
  // `race` outlives the task.
  static Task<> wait(Race* race) {
    while (!race->over()) co_await race->ended.wait();
  }
};

}  // namespace

Task<std::vector<ChunkReader::Tried>> ChunkReader::read_hedged(bus::Member first, std::optional<bus::Member> second,
                                                               ChunkAt at, bus::ChunkLayout layout,
                                                               std::uint64_t offset, std::uint64_t size,
                                                               Instant deadline) {
  std::vector<Tried> tried;
  if (!second) {
    Result<ReadResult> got = co_await read_from(first, at, layout, offset, size, deadline).outcome();
    tried.push_back({std::move(first), std::move(got)});
    co_return tried;
  }
  const ReplicaChoice::Read counted(context_.replicas, first.server);
  Race<ReadResult> race;
  TaskGroup group;  // cancels the read that was overtaken
  group.spawn(read_from(first, at, layout, offset, size, deadline),
              [&race](Result<ReadResult> got) { race.end(race.first, std::move(got)); });
  const auto hedge = [&, span = trace::current](Result<>) {
    const trace::Scope scope(span);
    if (race.over() || !context_.hedges.take(size)) return;
    race.both = true;
    group.spawn(read_from(*second, at, layout, offset, size, deadline),
                [&race](Result<ReadResult> got) { race.end(race.second, std::move(got)); });
  };
  const Duration after = std::max(context_.hedges.after(), context_.network_time(first));
  const ScopedTimer slow(context_.executor, context_.executor.now() + after, [&, span = trace::current] {
    const trace::Scope scope(span);
    group.spawn(until_overdue(first.control, after, size, read_from(*second, at, layout, offset, 1, deadline)), hedge);
  });
  co_await Race<ReadResult>::wait(&race);
  const bool overtaken = !race.first && race.second && *race.second;
  if (race.both) context_.meter.note_hedge(overtaken);
  if (overtaken) context_.replicas.slow(first.server, context_.executor.now());
  if (race.second && *race.second) {
    tried.push_back({std::move(*second), std::move(*race.second)});
    co_return tried;
  }
  if (race.second) tried.push_back({std::move(*second), std::move(*race.second)});
  if (race.first) tried.push_back({std::move(first), std::move(*race.first)});
  co_return tried;
}

Task<> ChunkReader::until_overdue(bus::Address first, Duration waited, std::uint64_t size, Task<ReadResult> probe) {
  Executor& executor = context_.executor;
  const Instant slow_since = executor.now();  // a server may answer the reads from before this in any order
  bus::Bus::Traffic seen;
  while (context_.endpoint.coming(first, slow_since, waited, seen)) co_await executor.sleep(waited);
  if (size <= kHedgedUnprobedMax || !context_.hedges.allows(size)) co_return;
  const Instant asked = executor.now();
  (void)co_await std::move(probe).outcome();
  const Duration probed = executor.now() - asked;
  co_await executor.sleep(3 * probed);
  while (context_.endpoint.coming(first, slow_since, waited, seen)) co_await executor.sleep(waited + 4 * probed);
}

Task<ReadResult> ChunkReader::read_from(bus::Member member, ChunkAt at, bus::ChunkLayout layout, std::uint64_t offset,
                                        std::uint64_t size, Instant deadline) {
  const Instant begun = context_.executor.now();
  if (layout.packed) {
    size = std::min(size, layout.length - std::min(layout.length, offset));
    offset += layout.offset;
  }
  // A replica in doubt would refuse such a read with a temporary error.
  if (is_known_short(layout) && std::cmp_less(layout.synced, offset + size))
    co_await fail(Code::missing_data, "chunk {} has only {} of its synced bytes", layout.handle, layout.synced);
  bus::ReadChunk ask{layout.handle, layout.readable(), offset, size, context_.master.on_shadow(),
                     layout.packed, layout.synced};
  bus::Peer to = bus::Peer::at(member.control);
  bool ended = false;
  const ScopeExit if_cancelled([&] {
    if (!ended) context_.endpoint.let_go(member.control);
  });
  bus::CallOptions options = context_.one_try(deadline);
  options.ticket = layout.ticket;
  Result<bus::ReadChunk::Reply> reply =
      co_await context_.endpoint.call(std::move(to), std::move(ask), std::move(options)).outcome();
  ended = true;
  if (!reply) {
    if (at_fault(reply.error().code)) context_.replicas.failed(member.server, context_.executor.now());
    co_await fail(std::move(reply));
  }
  context_.replicas.worked(member.server);
  const Duration took = context_.executor.now() - begun;
  context_.replicas.note_read(member.server, took, context_.executor.now());
  context_.hedges.note(took, reply->payload.size());
  if (reply->payload.size() > size) {
    co_await fail(Code::malformed, "got {} bytes where {} were asked for", reply->payload.size(), size);
  }
  // The bytes of a packed file never change, so another attempt would not help.
  if (layout.packed && reply->payload.size() < size)
    co_await fail(Code::corrupt, "chunk {}: the pack ends at byte {}, before the end of the file", layout.handle,
                  reply->length);
  Result<> intact = verify_pieces(offset, reply->payload, reply->crcs);
  if (!intact) co_await fail(Code::corrupt, "chunk {}: {}", layout.handle, intact.error().message);
  if (reply->sealed && !layout.sealed) {
    context_.layouts.note_sealed(at.inode, at.index, version_of(layout), reply->length);
  }
  co_return ReadResult{
      .bytes = std::move(reply->payload),
      .sealed = reply->sealed,
      .handle = layout.handle,
      .version = std::max(layout.version, reply->version),
      .in_doubt = reply->in_doubt,
      .completion = Pace::Completion{took, context_.endpoint.bus().distance(member.control), {reply->disk_us}},
      .unsettled = layout.packed ? 0 : reply->unsettled,
      .gaps = layout.gaps};
}

Task<Bytes> ChunkReader::read_pack(ChunkAt file, ChunkHandle pack, std::uint64_t offset, std::uint64_t size) {
  std::optional<bus::ChunkLayout> layout =
      context_.layouts.find(file.inode, 0, LayoutCache::Use::read, context_.executor.now());
  if (!layout || layout->handle != pack || !layout->ticket.empty()) co_return Bytes();
  layout->packed = false;
  co_return co_await read_once(std::move(file), std::move(*layout), offset, size);
}

Task<Bytes> ChunkReader::read_once(ChunkAt file, bus::ChunkLayout layout, std::uint64_t offset, std::uint64_t size) {
  if (layout.members.empty()) co_return Bytes();
  const std::vector<bus::Member> members = context_.members_for(file.inode, layout);
  std::optional<bus::Member> second;
  if (members.size() > 1) second = members[1];
  const Instant deadline = context_.executor.now() + context_.settings.call_deadline;
  for (Tried& one : co_await read_hedged(members.front(), std::move(second), file, layout, offset, size, deadline)) {
    if (one.got && one.got->version == layout.version) co_return std::move(one.got->bytes);
  }
  co_return Bytes();
}

Task<ChunkReader::Others> ChunkReader::read_from_others(ChunkAt at, bus::ChunkLayout layout, std::uint64_t offset,
                                                        std::uint64_t size, Instant deadline) {
  Others others;
  bus::FindChunk ask{layout.handle};
  const Instant soon = std::min(deadline, context_.executor.now() + context_.settings.call_deadline);
  const Result<bus::FindChunk::Reply> found =
      co_await context_.master.ask(std::move(ask), "finding all replicas of " + at.text(), soon).outcome();
  if (!found) {
    if (master_may_recover(found.error().code)) others.open = found.error();
    co_return others;
  }
  for (const bus::ListChunks::Holder& holder : found->chunk.members) {
    const bool asked = std::ranges::find(layout.members, holder.server, &bus::Member::server) != layout.members.end();
    if (!holder.member || asked) continue;
    bus::Member member;
    member.server = holder.server;
    member.control = holder.address;
    Result<ReadResult> got = co_await read_from(member, at, layout, offset, size, deadline).outcome();
    if (got) got = co_await accept(at, layout, offset, size, std::move(*got), deadline).outcome();
    if (got) {
      others.got = std::move(*got);
      co_return others;
    }
    const bool later =
        got.error().code != Code::corrupt && rule_of(Trying::read, got.error().code).change != Change::give_up;
    if (later && (!others.open || lacks_bytes(others.open->code))) others.open = got.error();
    others.failed.emplace_back(std::move(member), std::move(got).error());
  }
  co_return others;
}

Task<ReadResult> ChunkReader::accept(ChunkAt at, bus::ChunkLayout layout, std::uint64_t offset, std::uint64_t size,
                                     ReadResult got, Instant deadline) {
  if (got.version > layout.version) {
    co_await check_still_here(at, layout, got.version, deadline);
    // The new version may be a salvage.
    if (got.bytes.size() < size) layout.min_length = (co_await locate(at, deadline)).min_length;
  }
  got.kind = classify_read(layout, offset, size, got);
  if (got.kind != ReadResult::Kind::lost) co_return got;
  co_return fail(Code::missing_data, "chunk {} lacks byte {}, although {} bytes were synced", layout.handle,
                 offset + got.bytes.size(), required_length(layout, got.sealed));
}

Error ChunkReader::note_lost(ChunkVersion version) {
  constexpr std::size_t kLostMax = 1024;
  if (lost_.size() >= kLostMax) lost_.clear();
  lost_.insert(version);
  return lost_data_error(fmt::format("data is lost: no replica of chunk {} has these bytes", version.handle));
}

Task<> ChunkReader::check_still_here(ChunkAt at, bus::ChunkLayout layout, Version version, Instant deadline) {
  if (version <= layout.version) co_return;
  Now now = co_await look_again(at, deadline);
  if (now.handle == layout.handle && now.version >= version) co_return;
  co_await fail(Code::stale_version, "chunk {} now has version {}; {} is chunk {} version {}", layout.handle, version,
                at.text(), now.handle, now.version);
}

Task<ChunkReader::Now> ChunkReader::look_again(ChunkAt at, Instant deadline) {
  bus::LocateForRead::Reply page = co_await ask_page(at.inode, at.index, kPage, at.path, deadline);
  auto found = std::ranges::find(page.layout, at.index, &bus::ChunkLayout::index);
  Now now{{}, {}, page.chunks > at.index + std::uint64_t{1}, page.size, page.loss_stamp, page.truncation};
  if (found != page.layout.end()) now.handle = found->handle;
  if (found != page.layout.end()) now.version = found->version;
  co_return now;
}

Task<std::uint64_t> ChunkReader::begin_of(InodeId inode, std::string path, Instant deadline) {
  const bus::LocateForRead::Reply none = co_await ask_page(inode, UINT32_MAX, 1, std::move(path), deadline);
  co_return none.begin;
}

Task<bus::ChunkLayout> ChunkReader::locate(ChunkAt at, Instant deadline) {
  while (true) {
    std::optional<bus::ChunkLayout> cached =
        context_.layouts.find(at.inode, at.index, LayoutCache::Use::read, context_.executor.now());
    if (cached) co_return std::move(*cached);
    Task<bus::ChunkLayout> asking = ask_master(at, deadline);
    auto flight = context_.locating_to_read.join({at.inode, at.index, context_.layouts.question()}, std::move(asking));
    std::string what = "locating " + at.text();
    Result<bus::ChunkLayout> located =
        co_await with_deadline(context_.executor, deadline, std::move(what), std::move(flight.landing)).outcome();
    if (located || !context_.may_fly_again(flight.own, located.error().code, deadline)) co_return std::move(located);
  }
}

Task<bus::ChunkLayout> ChunkReader::ask_master(ChunkAt at, Instant deadline) {
  bus::LocateForRead::Reply reply = co_await ask_page(at.inode, at.index, kPage, at.path, deadline);
  for (bus::ChunkLayout& layout : reply.layout) {
    if (layout.index == at.index) co_return std::move(layout);
  }
  co_return hole_at(at.index, reply.size, context_.master.chunk_size());
}

Task<bus::LocateForRead::Reply> ChunkReader::ask_page(InodeId inode, std::uint32_t first, std::uint32_t count,
                                                      std::string path, Instant deadline,
                                                      MasterClient::AnswerFrom from) {
  const LayoutCache::Question question = context_.layouts.question();
  bus::LocateForRead ask{inode, first, count, true};
  bus::LocateForRead::Reply reply =
      co_await context_.master.ask(std::move(ask), "locating chunks of " + path, deadline, from);
  Instant now = context_.executor.now();
  std::set<std::uint32_t> holes;
  // An expired chunk is not a hole.
  const auto kept = static_cast<std::uint32_t>(reply.begin / context_.master.chunk_size());
  for (std::uint32_t i = std::max(first, kept); i < reply.chunks && i - first < count; ++i) holes.insert(i);
  for (const bus::ChunkLayout& layout : reply.layout) {
    if (layout.index < first || layout.index - first >= count) continue;
    context_.layouts.put(inode, layout, LayoutCache::Use::read, question, now);
    holes.erase(layout.index);
  }
  for (std::uint32_t index : holes) {
    context_.layouts.put(inode, hole_at(index, reply.size, context_.master.chunk_size()), LayoutCache::Use::read,
                         question, now);
  }
  co_return reply;
}

Task<ChunkReader::End> ChunkReader::find_end(InodeId inode, std::string path, std::uint32_t chunks_hint, For purpose,
                                             Instant deadline) {
  Attempts attempts("size of " + path);
  bool in_doubt = false, lost = false;
  Backoff backoff;
  Duration patience = kLengthDeadline;
  std::optional<bus::LocateForRead::Reply> page;
  std::uint32_t first = chunks_hint > 0 ? chunks_hint - 1 : 0;  // of the page
  std::uint32_t count = kPage;
  std::uint32_t chunks = UINT32_MAX;  // chunks from this index on are empty
  bool again = false;
  const MasterClient::AnswerFrom from =
      purpose == For::writing ? MasterClient::AnswerFrom::master : MasterClient::AnswerFrom::any;
  while (true) {
    if (!page) {
      Result<bus::LocateForRead::Reply> asked = co_await ask_page(inode, first, count, path, deadline, from).outcome();
      // The chunk has expired, as the last one has after a truncation to `begin`. A full page may start there.
      if (!asked && asked.error().code == Code::not_kept && std::exchange(count, kPageBack) != kPageBack) continue;
      if (!asked) {
        attempts.failed("master", asked.error());
        co_await fail(attempts.give_up(asked.error()));
      }
      page = std::move(*asked);
      chunks = std::min(chunks, page->chunks);
    }
    if (page->size >= chunks * context_.master.chunk_size())
      co_return End{page->size, in_doubt, 0, page->loss_stamp, lost, page->gaps, page->chunks};
    std::uint32_t last = chunks - 1;
    if (last < first || last - first >= count) {
      count = kPageBack;
      first = last - std::min(last, count - 1);
      page.reset();
      continue;
    }
    auto layout = std::ranges::find(page->layout, last, &bus::ChunkLayout::index);
    if (layout == page->layout.end()) {
      chunks = last;
      continue;
    }
    const bool stale_ok = purpose != For::writing && context_.master.on_shadow();
    // The primary is asked for the length, and the first read may go to another member.
    if (purpose == For::reading && !layout->packed && !layout->members.empty()) {
      context_.endpoint.bus().connect_ahead(context_.members_for(inode, *layout).front().control,
                                            bus::Bus::Port::control);
    }
    if (purpose == For::writing) layout->synced = -1;
    Result<End> length =
        co_await length_of({inode, last, path}, *layout, stale_ok, patience, attempts, deadline).outcome();
    in_doubt = in_doubt || (length && length->in_doubt);
    lost = lost || (length && length->lost);
    if (length && length->size > 0) {
      const std::uint64_t end = last * context_.master.chunk_size() + length->size;
      const std::uint64_t size = std::max(page->size, end);
      const std::uint64_t gaps = end > page->size ? layout->gaps : page->gaps;
      co_return End{size, in_doubt, lost ? 0 : size - end, page->loss_stamp, lost, gaps, page->chunks};
    }
    if (length) {
      chunks = last;
      continue;
    }
    if (purpose == For::stat) {
      if (std::exchange(again, true)) co_return End{.size = page->size, .in_doubt = true, .gaps = page->gaps};
    } else {
      Duration wait = backoff.next(context_.random);
      if (context_.executor.now() + wait >= deadline) co_await fail(attempts.give_up(length.error()));
      co_await context_.executor.sleep(wait);
      patience = context_.settings.call_deadline;  // a slow server is no reason to fail
    }
    bool unsure = !length.error().why.empty();
    if (purpose == For::writing || (purpose == For::reading && unsure)) {
      Instant soon = std::min(deadline, context_.executor.now() + context_.settings.call_deadline);
      Instant until = purpose == For::writing ? deadline : soon;
      Result<> active = co_await make_active({inode, last, path}, attempts, until).outcome();
      if (!active && purpose == For::writing) co_await fail(attempts.give_up(length.error()));
    }
    first = last;
    count = kPage;
    page.reset();
  }
}

Task<> ChunkReader::make_active(ChunkAt at, Attempts& attempts, Instant deadline) {
  bus::MakeReadable ask{at.inode, at.index};
  std::string what = "making " + at.text() + " active";
  Result<bus::Done> active =
      co_await context_.master.ask(std::move(ask), std::move(what), deadline, MasterClient::AnswerFrom::master)
          .outcome();
  if (!active) attempts.failed("master", active.error());
  if (!active) co_await fail(std::move(active));
}

std::vector<bus::Member> ChunkReader::primary_first(const bus::ChunkLayout& layout) const {
  std::vector<bus::Member> members = context_.replicas.order(layout, context_.executor.now());
  auto primary = std::ranges::find(members, layout.primary, &bus::Member::server);
  if (primary != members.end() && primary->up) std::rotate(members.begin(), primary, primary + 1);
  return members;
}

Task<bool> ChunkReader::wait_for_more(ChunkAt at, std::uint64_t known, Duration wait) {
  const Instant deadline = context_.executor.now() + wait + context_.settings.call_deadline;
  const bus::ChunkLayout layout = co_await locate(at, deadline);
  if (layout.handle.value == 0 || layout.sealed) co_return true;
  if (layout.packed) {
    // Polls the master, because a write moves a packed file to another chunk, or to another part of its pack.
    const Instant end = context_.executor.now() + wait;
    while (context_.executor.now() < end) {
      co_await context_.executor.sleep(kLookAgain);
      const Now now = co_await look_again(at, deadline);
      if (now.handle == layout.handle && now.size <= known) continue;
      forget(at);
      co_return true;
    }
    co_return false;
  }
  Error last{Code::unavailable, fmt::format("chunk {} has no replica at the moment", layout.handle), {}};
  for (const bus::Member& member : primary_first(layout)) {
    const Duration left = deadline - context_.executor.now();
    if (left <= Duration::zero()) break;
    bus::ChunkLength ask{layout.handle, layout.readable(), context_.master.on_shadow(), known};
    ask.wait_ms = static_cast<std::uint32_t>(to_ms(std::min(wait, left)));
    bus::CallOptions options{left};
    options.ticket = layout.ticket;
    bus::Peer to = bus::Peer::at(member.control);
    Result<bus::ChunkLength::Reply> reply =
        co_await context_.endpoint.call(std::move(to), std::move(ask), options).outcome();
    if (!reply) {
      last = std::move(reply).error();
      if (at_fault(last.code)) context_.replicas.failed(member.server, context_.executor.now());
      continue;
    }
    context_.replicas.worked(member.server);
    if (reply->version > layout.version) forget(at);
    co_return reply->length > known || reply->sealed || reply->version > layout.version;
  }
  forget(at);
  co_return fail(std::move(last));
}

Task<ChunkReader::End> ChunkReader::length_of(ChunkAt at, bus::ChunkLayout layout, bool stale_ok, Duration patience,
                                              Attempts& attempts, Instant deadline, std::vector<std::uint32_t>* holes) {
  if (layout.packed) co_return End{layout.length};
  const End lost{.size = layout.sealed ? layout.length : 0, .in_doubt = true, .lost = true};
  if (is_known_short(layout)) co_return lost;
  const std::vector<bus::Member> members = primary_first(layout);
  std::size_t without = 0;
  bool unsure = false;
  for (const bus::Member& member : members) {
    bus::ChunkLength ask{layout.handle, layout.readable(), stale_ok};
    ask.synced = layout.synced;
    ask.holes = holes != nullptr;
    bus::Peer to = bus::Peer::at(member.control);
    bus::CallOptions options = context_.one_try(deadline);
    options.deadline = std::min(options.deadline, std::max(patience, context_.network_time(member)));
    options.ticket = layout.ticket;
    Result<bus::ChunkLength::Reply> reply =
        co_await context_.endpoint.call(std::move(to), std::move(ask), options).outcome();
    if (reply && reply->length < required_length(layout, reply->sealed))
      reply = fail(Code::missing_data, "chunk {} has only {} of its synced bytes", layout.handle, reply->length);
    if (reply && reply->length <= context_.master.chunk_size()) {
      co_await check_still_here(at, layout, reply->version, deadline);
      if (holes != nullptr) *holes = std::move(reply->holes);
      co_return End{reply->length, reply->in_doubt};
    }
    if (reply) {
      reply = fail(Code::malformed, "the server says that chunk {} is {} bytes long", layout.handle, reply->length);
    }
    attempts.failed(server_text(member), reply.error());
    if (at_fault(reply.error().code)) context_.replicas.failed(member.server, context_.executor.now());
    if (lacks_bytes(reply.error().code)) ++without;
    if (reply.error().code == Code::unavailable) unsure = true;
  }
  // The master lists only chunks that have been active, so this one is lost or was just removed. The rest of the file
  // stays readable, but callers must not treat this chunk as a hole.
  if (!members.empty() && without == members.size()) co_return MUTANT("lost_chunk_is_hole") ? End{} : lost;
  Error unknown{Code::unavailable, fmt::format("no replica of chunk {} reported its length", layout.handle), {}};
  if (unsure) unknown.why.push_back({"chunk " + hex(layout.handle), "its committed length is not known"});
  if (members.empty()) attempts.failed("master", unknown);
  co_return fail(std::move(unknown));
}

}  // namespace gfs::client
