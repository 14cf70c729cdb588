#include "tests/sim/full_disks/program.h"

#include <algorithm>
#include <cstring>

#include "base/probe.h"

namespace gfs::sim::full_disks {

std::vector<DiskSizes> remaining_disks(const Site& site, const Daemon* without) {
  std::vector<DiskSizes> machines;
  for (const Daemon* server : site.members(bus::kChunkserver)) {
    if (server != without && !server->machine().written_off) machines.push_back(server->disk_sizes());
  }
  return machines;
}

Program::Program(Operator& op, LiveFiles& files, std::string name)
    : directory_("/" + std::move(name)),
      files_(files),
      random_(op.random.next()),
      op_(op),
      client_(start_client(op.site, kUserHost, op.random.next(), op.admin_key(),
                           addresses_of(op.site.members(bus::kMaster)), client::Settings().deadline)) {}

Task<> Program::install() {
  const Step create = [this]() -> Task<> {
    (void)co_await filesystem().make_directory(directory_, true);
    if (policy_ != bus::Policy()) co_await filesystem().set_directory_policy(directory_, policy_);
  };
  co_await insist("mkdir " + directory_, create);
}

Task<> Program::attempt(std::string what, Step step) {
  Site& site = op_.site;
  const bool excused = demands_too_much();
  Result<> done = co_await step().outcome();
  const std::uint64_t live = files_.bytes(), fit = bytes_that_fit(remaining_disks(site), 2);
  const std::string figures = fmt::format("{} KiB are live, and {} KiB fit with two replicas", live >> 10, fit >> 10);
  if (live > fit) site.found("workload", figures);
  if (done) co_return;
  site.note(fmt::format("{}: {}", what, done.error().text()));
  if (is_lack_of_space(done.error())) {
    if (excused || demands_too_much()) {
      PROBE("a file that demands three replicas found no room");
    } else {
      site.found("space", fmt::format("{}, but `{}` fails: {}", figures, what, done.error().text()));
    }
  }
  co_await op_.pause(1s);
  co_await std::move(done);
}

Task<> Program::insist(std::string what, Step step) {
  Site& site = op_.site;
  for (Instant since = site.now();;) {
    const Result<> done = co_await attempt(what, step).outcome();
    if (done) co_return;
    if (demands_too_much()) since = site.now();
    if (site.now() > std::max(since, site.disturbed_at()) + op_.patience())
      co_await fail(done.error().code, "`{}` keeps failing: {}", what, done.error().text());
  }
}

Task<> Program::remove(std::string path) {
  const Step step = [&]() -> Task<> {
    auto removed = co_await filesystem().remove(path).outcome();
    if (!removed && removed.error().code != Code::not_found) (void)co_await std::move(removed);
  };
  co_await insist("rm " + path, step);
  files_.remove(path);
}

Task<> Program::begin_turnover(std::uint64_t size) {
  const std::string path = next_path();
  const Bytes content = Bytes::of(draw_bytes(size));
  const Step store_and_remove = [&]() -> Task<> {
    const std::shared_ptr<client::File> file = co_await filesystem().open(path, client::Filesystem::Open::create);
    co_await file->write(0, content);
    co_await file->close();
    (void)co_await filesystem().remove_now(path);
  };
  for (int round = 0; round < 2; ++round) co_await insist("put and rm " + path, store_and_remove);
}

std::string Program::draw_bytes(std::uint64_t size) {
  std::string bytes(size, '\0');
  for (std::size_t at = 0; at < size; at += sizeof(std::uint64_t)) {
    const std::uint64_t word = random_.next();
    std::memcpy(&bytes[at], &word, std::min(sizeof word, size - at));
  }
  written_ += size;
  return bytes;
}

bool Program::demands_too_much() const {
  if (policy_.minimum_for_writing < 3) return false;
  std::vector<DiskSizes> running;
  for (const Daemon* server : op_.site.members(bus::kChunkserver)) {
    if (server->up()) running.push_back(server->disk_sizes());
  }
  return files_.bytes() > bytes_that_fit(running, 3);
}

}  // namespace gfs::sim::full_disks
