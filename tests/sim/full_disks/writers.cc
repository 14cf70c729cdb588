#include "tests/sim/full_disks/writers.h"

#include <algorithm>

#include "tests/sim/guarantees/stage.h"

namespace gfs::sim::full_disks {

Writers::Writers(Operator& op) : op_(op) {
  // Deleted data needs up to a minute to become free space. At this pace, it fits into the margin of the disks.
  const Duration turnover = draw_between(op.random, Duration(8min), Duration(20min));
  for (const char* name : {"door", "yard"}) {
    const Camera::Options options{
        .trash = op.random.chance(0.5), .expires = op.random.chance(0.3), .turnover = turnover};
    cameras_.push_back(add<Camera>(name, options));
  }
  if (op.random.chance(0.3)) add<Camera>("vault", Camera::Options{.three_replicas = true, .turnover = turnover / 4});
  add<Sensor>("sensor");
  add<Logger>("logs");
  add<Database>("database");
  status_ = add<StatusFile>("run");
}

template <class Kind, class... Options>
Kind* Writers::add(std::string name, Options... options) {
  auto program = std::make_unique<Kind>(op_, files_, std::move(name), options...);
  Kind* added = program.get();
  programs_.push_back(std::move(program));
  tasks_.spawn(run(*added), [this](const Result<>& ended) { op_.site.found("availability", ended.error().message); });
  return added;
}

// Ends only with an error.
Task<> Writers::run(Program& program) {
  co_await program.install();
  while (true) {
    while (paused_) co_await op_.pause(500ms);
    ++busy_;
    const Duration rest = co_await program.round();
    --busy_;
    co_await op_.pause(rest);
  }
}

Task<> Writers::fill(double share) {
  const std::vector<DiskSizes> machines = remaining_disks(op_.site);
  const auto wanted = static_cast<std::uint64_t>(share * static_cast<double>(raw_bytes_that_fit(machines, 3)));
  const std::uint64_t total = std::min(wanted, bytes_that_fit(machines, 3));
  const std::uint64_t more = total - std::min(total, budget());
  for (Camera* camera : cameras_) camera->raise_budget(camera->budget() + more / cameras_.size());
  resume();
  const auto filled = [this] { return std::ranges::none_of(cameras_, &Camera::is_filling); };
  co_await op_.wait_until("the cameras have filled the disks", filled);
}

Task<> Writers::pause() {
  paused_ = true;
  const auto idle = [this] { return busy_ == 0; };
  co_await op_.wait_until("the writers pause", idle);
}

Task<> Writers::remove_clips() {
  for (Camera* camera : cameras_) {
    co_await camera->remove_oldest();
    co_await camera->remove_oldest();
  }
}

Task<> Writers::read_back() {
  const Operator::Command read_all = [this](client::Filesystem& filesystem) -> Task<> {
    for (const auto& [path, file] : files_.all()) {
      std::shared_ptr<client::File> opened = co_await filesystem.open(path, client::Filesystem::Open::read);
      const std::string wrong = files_.check(path, co_await guarantees::read_rest(std::move(opened)));
      if (!wrong.empty()) op_.site.found("durability", wrong);
    }
  };
  const Result<> read = co_await op_.command("get -r", read_all).outcome();
  if (!read) op_.site.found("durability", read.error().message);
}

std::uint64_t Writers::budget() const {
  std::uint64_t sum = 0;
  for (const auto& program : programs_) sum += program->budget();
  return sum;
}

std::uint64_t Writers::written() const {
  std::uint64_t sum = 0;
  for (const auto& program : programs_) sum += program->written();
  return sum;
}

}  // namespace gfs::sim::full_disks
