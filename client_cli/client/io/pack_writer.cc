#include "client_cli/client/io/pack_writer.h"

#include <algorithm>
#include <deque>
#include <vector>

#include "base/mutant.h"
#include "base/probe.h"
#include "bus/files/database_files.h"
#include "client_cli/client/cluster/fragments.h"
#include "client_cli/client/cluster/links.h"
#include "client_cli/client/io/chunk_writer.h"
#include "client_cli/client/io/in_flight.h"

namespace gfs::client {

namespace {

constexpr int kAttemptsMax = 3;
constexpr std::uint64_t kBatchMax = 256 << 10;  // bytes in one write
constexpr std::size_t kBatchesMax = 4;          // in flight to one pack; more than one only if they are full
constexpr std::size_t kDirectoriesMax = 1024;
constexpr Duration kPackAge = 30s;       // less than a ticket lasts
constexpr Duration kQuickWrite = 250ms;  // 1 MiB takes longer at 100 Mbit/s
constexpr Duration kSlowWriteRemembered = 1min;
constexpr std::uint64_t kWaitingBytesMax = 4 << 20;

}  // namespace

struct PackWriter::Pack {
  struct Waiting {
    Bytes bytes;
    Promise<std::uint64_t> offset;
  };

  bus::OpenPack::Reply open;
  Instant asked{};
  bool failed = false;
  ServerId unreachable;
  std::deque<Waiting> waiting;
  std::uint64_t waiting_bytes = 0;
  std::size_t senders = 0;
  InFlight naming;        // files that are in the pack and wait for the master
  Duration write_time{};  // of the latest batch
};

Task<std::optional<bus::FileInfo>> PackWriter::store(bus::StoreFile ask, std::uint32_t replicas, Bytes bytes) {
  ask.size = bytes.size();
  bus::OpenPack open{.path = ask.path, .replicas = replicas};
  Naming name = [this, ask = std::move(ask)](Added added, std::string what, Instant deadline) mutable {
    ask.pack = added.pack;
    ask.offset = added.offset;
    return change_path(context_.master, ask, std::move(what), deadline);
  };
  return add_and_name(std::move(open), std::move(bytes), std::move(name));
}

Task<std::optional<bus::FileInfo>> PackWriter::store(bus::CommitFile ask, Bytes bytes) {
  ask.content = bus::CommitFile::Content::packed;
  ask.size = bytes.size();
  bus::OpenPack open{.path = ask.top + "/" + ask.key, .parents = true};
  Naming name = [this, ask = std::move(ask)](Added added, std::string what, Instant deadline) mutable {
    ask.inode = added.pack;
    ask.offset = added.offset;
    return context_.master.change(ask, std::move(what), deadline);
  };
  return add_and_name(std::move(open), std::move(bytes), std::move(name));
}

Task<std::optional<bus::FileInfo>> PackWriter::add_and_name(bus::OpenPack open, Bytes bytes, Naming name) {
  const std::string what = "create " + open.path;
  const Instant deadline = context_.deadline();
  const Instant last_attempt = context_.executor.now() + context_.settings.deadline / 4;
  co_await context_.master.connect(what, deadline);
  if (!fits(bytes.size(), context_.master.chunk_size())) co_return std::nullopt;
  const Directory directory{open.path.substr(0, open.path.rfind('/')), open.replicas};
  for (int attempt = 0; attempt < kAttemptsMax && is_worth_packing(bytes) && context_.executor.now() <= last_attempt;
       ++attempt) {
    const std::shared_ptr<Pack> pack = co_await find(directory, open, deadline);
    if (!pack) break;
    const Result<std::uint64_t> offset = co_await add(pack, bytes).outcome();
    if (!offset) {
      context_.meter.note_retry(Meter::Op::write, offset.error().code);
      continue;
    }
    const InFlight::Ticket naming = pack->naming.begin();
    Result<bus::FileInfo> stored =
        co_await name({pack->open.pack, *offset}, what, context_.after_progress(deadline)).outcome();
    if (stored) co_return std::move(*stored);
    if (stored.error().code != Code::sealed) co_await fail(std::move(stored));
    forget(pack->open.pack);
  }
  PROBE("no open pack took a small file");
  co_return std::nullopt;
}

Task<std::optional<PackWriter::Added>> PackWriter::add_content(Owner owner, Bytes bytes) {
  const Directory directory{hex(owner.directory), owner.replicas};
  for (int attempt = 0; attempt < kAttemptsMax && is_worth_packing(bytes); ++attempt) {
    bus::OpenPack open{.file = owner.file};
    const std::shared_ptr<Pack> pack = co_await find(directory, std::move(open), context_.deadline());
    if (!pack) break;
    const Result<std::uint64_t> offset = co_await add(pack, bytes).outcome();
    if (offset) co_return Added{pack->open.pack, *offset};
    context_.meter.note_retry(Meter::Op::write, offset.error().code);
  }
  co_return std::nullopt;
}

void PackWriter::forget(InodeId pack) {
  std::erase_if(known_, [pack](const auto& one) { return one.second->open.pack == pack && !one.second->failed; });
}

Task<std::shared_ptr<PackWriter::Pack>> PackWriter::find(Directory directory, bus::OpenPack ask, Instant deadline) {
  while (true) {
    const auto found = known_.find(directory);
    if (found != known_.end() && !found->second->failed && context_.executor.now() - found->second->asked < kPackAge)
      co_return found->second;
    auto flight = asking_.join(directory, ask_master(directory, ask, deadline));
    Result<std::shared_ptr<Pack>> pack = co_await std::move(flight.landing).outcome();
    // Writing the file without a pack explains any other error better, but would wait for the masters once more.
    if (!pack && !master_may_recover(pack.error().code)) break;
    if (pack || !context_.may_fly_again(flight.own, pack.error().code, deadline)) co_return std::move(pack);
  }
  co_return std::shared_ptr<Pack>();
}

Task<std::shared_ptr<PackWriter::Pack>> PackWriter::ask_master(Directory directory, bus::OpenPack ask,
                                                               Instant deadline) {
  ask.client = context_.master.client();
  std::string what = ask.path.empty() ? fmt::format("store file {}", ask.file) : "create " + ask.path;
  if (const auto before = known_.find(directory); before != known_.end() && before->second->failed) {
    ask.failed = before->second->open.pack;
    ask.unreachable = before->second->unreachable;
  }
  const Instant asked = context_.executor.now();
  bus::OpenPack::Reply open = co_await ask_about_path(context_.master, std::move(ask), std::move(what), deadline,
                                                      MasterClient::AnswerFrom::master);
  if (!latest_ || latest_->failed || latest_->open.pack != open.pack) latest_ = std::make_shared<Pack>();
  latest_->open = std::move(open);
  latest_->asked = asked;
  if (known_.size() >= kDirectoriesMax) known_.clear();
  known_[std::move(directory)] = latest_;
  co_return latest_;
}

// A database would soon have to be copied out again.
bool PackWriter::is_worth_packing(const Bytes& bytes) const {
  if (bytes.size() <= kSmallMax) return true;
  if (context_.executor.now() < only_small_until_) return false;
  return context_.executor.now() < context_.windows.writes.quick_until && !is_sqlite_database(bytes.view()) &&
         (!latest_ || latest_->waiting_bytes < kWaitingBytesMax);
}

Task<std::uint64_t> PackWriter::add(std::shared_ptr<Pack> pack, Bytes bytes) {
  pack->waiting_bytes += bytes.size();
  pack->waiting.push_back({std::move(bytes), {}});
  Future<std::uint64_t> offset = pack->waiting.back().offset.future();
  if (pack->senders == 0 || (pack->senders < kBatchesMax && pack->waiting_bytes >= kBatchMax)) {
    ++pack->senders;
    group_.spawn(send_waiting(pack));
  }
  co_return co_await std::move(offset);
}

Task<> PackWriter::send_waiting(std::shared_ptr<Pack> pack) {
  while (!pack->waiting.empty()) {
    if (pack->waiting_bytes < kBatchMax) co_await wait_for_more(pack);
    if (pack->waiting.empty()) break;  // another sender took them
    std::vector<Pack::Waiting> batch;
    std::string bytes;
    while (!pack->waiting.empty() &&
           (batch.empty() || bytes.size() + pack->waiting.front().bytes.size() <= kBatchMax)) {
      batch.push_back(std::move(pack->waiting.front()));
      pack->waiting.pop_front();
      bytes += batch.back().bytes.view();
    }
    const std::uint64_t size = bytes.size();
    pack->waiting_bytes -= size;

    if (batch.size() > 1) PROBE("several small files share a write to their pack");
    Task<std::uint64_t> sending = context_.meter.measure(Meter::Op::write, send(pack, Bytes::of(std::move(bytes))));
    const Instant sent = context_.executor.now();
    Result<std::uint64_t> offset = co_await std::move(sending).outcome();
    pack->write_time = context_.executor.now() - sent;
    if (size > kSmallMax && pack->write_time > kQuickWrite)
      only_small_until_ = std::max(only_small_until_, context_.executor.now() + kSlowWriteRemembered);
    if (!offset) pack->failed = true;
    if (offset && *offset >= bus::OpenPack::kFullAt) forget(pack->open.pack);
    for (Pack::Waiting& file : batch) {
      file.offset.set(offset);
      if (offset && !MUTANT("batch_shares_offset")) *offset += file.bytes.size();
    }
  }
  --pack->senders;
}

// The callers whose files are being named often store their next file right afterwards. Without this wait, concurrent
// callers split into two groups that take turns, each with a write and a sync of its own.
Task<> PackWriter::wait_for_more(std::shared_ptr<Pack> pack) {
  Executor& executor = context_.executor;
  co_await executor.sleep(Duration::zero());  // the files of the last batch start to be named
  Task<> named = pack->naming.settled(pack->naming.last());
  std::string what = "naming the files of a pack";
  (void)co_await with_deadline(executor, executor.now() + pack->write_time, std::move(what), std::move(named))
      .outcome();
  co_await executor.sleep(Duration::zero());  // their callers add the next files
}

Task<std::uint64_t> PackWriter::send(std::shared_ptr<Pack> pack, Bytes bytes) {
  if (pack->failed) co_await fail(Code::sealed, "an earlier write to pack {} has failed", pack->open.pack);
  const bus::ChunkLayout layout = pack->open.layout;
  const bus::Member primary = co_await primary_of(layout);
  bus::AddToPack ask{layout.handle, layout.version, piece_checksums(0, bytes), bytes};
  bus::CallOptions options = context_.one_try(context_.deadline());
  options.ticket = layout.ticket;
  options.receiver = primary.server;
  bus::Peer to = bus::Peer::at(primary.control);
  Result<bus::AddToPack::Reply> added =
      co_await context_.endpoint.call(std::move(to), std::move(ask), std::move(options)).outcome();
  if (added) co_return added->offset;
  if (added.error().code == Code::unreachable) pack->unreachable = primary.server;
  co_return fail(std::move(added));
}

}  // namespace gfs::client
