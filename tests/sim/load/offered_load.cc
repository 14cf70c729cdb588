#include "tests/sim/load/offered_load.h"

#include <fmt/format.h>

#include <algorithm>

namespace gfs::sim {

namespace {

const std::string kSharedRecords = "/records";
// The records that one job has in flight.
constexpr std::uint64_t kRecordBurst = 64, kRecordBurstBytes = 2 << 20;

bool has_three_replicas(const bus::ListChunks::Chunk& chunk) {
  return std::ranges::count_if(chunk.members, [](const auto& one) { return one.member && one.state == "ok"; }) >= 3;
}

}  // namespace

OfferedLoad::OfferedLoad(LoadCluster& cluster, const LoadPlan& plan)
    : cluster_(cluster), plan_(plan), random_(plan.cluster.seed + 0x0ffe7ed) {
  for (const LoadPlan::Client& client : plan.clients) clients_.push_back(&cluster.add_client(client.place));
}

Task<> OfferedLoad::prepare() {
  if (plan_.ack != bus::AckMode::all)
    co_await cluster_.admin().set_directory_policy("/", {.ack = std::to_underlying(plan_.ack)});
  const auto reader = std::ranges::find(plan_.clients, LoadKind::reads, &LoadPlan::Client::kind);
  if (reader != plan_.clients.end()) co_await create_files(to_read_, reader->piece, 3);
  if (plan_.repair_bytes > 0) co_await create_files(to_repair_, plan_.repair_bytes / plan_.cluster.machines.size(), 2);
}

Task<> OfferedLoad::offer() {
  for (const Extent& file : to_repair_) (void)co_await cluster_.admin().set_replicas(file.path, 3);
  const Duration interval = plan_.period / plan_.rounds;
  const Duration spread = plan_.rounds == 1 || random_.chance(0.5) ? 10ms : interval;
  TaskGroup jobs;
  for (std::size_t number = 0; number < clients_.size(); ++number) {
    const auto ended = [this, number](const Result<>& result) {
      if (result) return;
      failures_.push_back(fmt::format("at {:.1f} s, the {} of client{} failed: {}",
                                      to_seconds(cluster_.world().now().time_since_epoch()),
                                      name_of(plan_.clients[number].kind), number, result.error().text()));
    };
    const Duration first = spread * static_cast<int>(number) / static_cast<int>(clients_.size());
    for (unsigned round = 0; round < plan_.rounds; ++round)
      jobs.spawn(run_job(number, first + round * interval), ended);
  }
  co_await jobs.idle();
}

Task<> OfferedLoad::wait_for_repair() {
  for (const Extent& file : to_repair_) {
    while (!std::ranges::all_of(co_await cluster_.admin().chunks(file.path), has_three_replicas))
      co_await cluster_.world().sleep(1s);
  }
}

Task<> OfferedLoad::run_job(std::size_t number, Duration delay) {
  co_await cluster_.world().sleep(delay);
  client::Filesystem& filesystem = *clients_[number];
  const LoadPlan::Client& job = plan_.clients[number];
  const std::uint64_t pieces = job.job_bytes / job.piece;
  ++operations_;
  (job.kind == LoadKind::small_records ? records_ : operations_) += pieces;
  switch (job.kind) {
    case LoadKind::uploads:
    case LoadKind::small_files:
      for (std::uint64_t i = 0; i < pieces; ++i) {
        const Extent file = new_file(job.piece);
        co_await upload_file(filesystem, file);
        acknowledged_.push_back(file);
      }
      break;
    case LoadKind::writes: {
      const Extent file = new_file(job.job_bytes);
      const WritePattern how{.piece = job.piece, .pieces_per_sync = random_.between(1, 8)};
      co_await write_in_pieces(filesystem, file, how);
      acknowledged_.push_back(file);
      break;
    }
    case LoadKind::large_records:
    case LoadKind::small_records:
      co_await append_records(filesystem, job);
      break;
    case LoadKind::reads:
      for (std::uint64_t i = 0; i < pieces; ++i) co_await download_file(filesystem, random_.pick(to_read_));
  }
}

Task<> OfferedLoad::append_records(client::Filesystem& filesystem, LoadPlan::Client job) {
  const std::shared_ptr<client::Appender> appender = co_await filesystem.open_appender(kSharedRecords);
  const std::uint64_t burst = std::clamp<std::uint64_t>(kRecordBurstBytes / job.piece, 1, kRecordBurst);
  for (std::uint64_t left = job.job_bytes / job.piece; left > 0;) {
    std::vector<Task<>> appends;
    for (; left > 0 && appends.size() < burst; --left) appends.push_back(append_record(*appender, job.piece));
    for (Result<>& result : co_await all_of(std::move(appends))) co_await std::move(result);
  }
  co_await appender->close();
}

Task<> OfferedLoad::append_record(client::Appender& appender, std::uint64_t size) {
  Extent record{.path = kSharedRecords, .size = size, .pattern = ++last_pattern_};
  record.offset = (co_await appender.append(record.contents())).offset;
  acknowledged_.push_back(std::move(record));
}

Task<> OfferedLoad::create_files(std::vector<Extent>& files, std::uint64_t size, std::uint32_t replicas) {
  const std::uint64_t piece = plan_.write_rate() < 2 * kMegabyte ? 64 << 10 : 256 << 10;
  const WritePattern gently{.piece = piece, .pieces_per_sync = 16, .replicas = replicas};
  while (files.size() < plan_.cluster.machines.size()) {
    files.push_back(new_file(size));
    co_await write_in_pieces(cluster_.admin(), files.back(), gently);
    acknowledged_.push_back(files.back());
  }
}

Extent OfferedLoad::new_file(std::uint64_t size) {
  ++last_pattern_;
  return {.path = fmt::format("/file{}", last_pattern_), .size = size, .pattern = last_pattern_};
}

}  // namespace gfs::sim
