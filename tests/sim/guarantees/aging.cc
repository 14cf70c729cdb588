#include "tests/sim/guarantees/aging.h"

#include <array>
#include <ranges>

#include "client_cli/client/directory_consumer.h"
#include "master/log/recovery/directory_view.h"
#include "tests/sim/site/inspections.h"

namespace gfs::sim::guarantees {
namespace {

using client::Filesystem;

const std::string kAging = kDirectory + "/aging";
const std::string kPhotos = kAging + "/photos", kVideos = kAging + "/videos", kReadings = kAging + "/log";
constexpr int kRoundsPerPeriod = 12;
constexpr std::uint64_t kVideoBytes = 300 << 10, kReadingBytes = 50 << 10;

class AgingSite final : public Feature {
 public:
  explicit AgingSite(Stage& stage) : stage_(stage), op_(stage.op), site_(stage.site), period_(site_.plan().faulty) {}

  Task<> start(TaskGroup& users) override {
    co_await op_.command("set the policies", std::bind_front(&AgingSite::set_policies, this));
    users.spawn(stage_.repeat("camera", std::bind_front(&AgingSite::record, this)));
    worker_.spawn(stage_.repeat("worker", process_photos));
  }

  Task<> check() override { return op_.command("read the aging files", read_all); }

  Task<std::string> run() {
    TaskGroup programs;
    co_await start(programs);
    for (int period = 0; period < kAgingPeriods; ++period) {
      const Instant end = site_.now() + period_;
      const std::uint64_t rounds = rounds_;
      if (period % 2 == 0) co_await reboot(period % 12 == 0);
      (void)co_await op_.back_up();
      co_await site_.world().sleep_until(end);
      co_await check_whole(op_);
      if (rounds_ == rounds) site_.found("availability", "the camera has stored nothing for a whole period");
      for (const auto& [name, size] : co_await measure()) sizes_[name][period * 3 / kAgingPeriods].add(size);
    }
    co_return judge();
  }

 private:
  using Sizes = std::map<std::string, std::uint64_t>;
  struct Range {
    std::uint64_t least = UINT64_MAX, most = 0;
    void add(std::uint64_t size) { *this = {std::min(least, size), std::max(most, size)}; }
  };

  Task<> set_policies(Filesystem& filesystem) const {
    for (const std::string& path : {kPhotos, kVideos}) (void)co_await filesystem.make_directory(path, true);
    bus::SetExpiry by_age{.path = kPhotos, .age_ms = to_ms(period_)};
    bus::SetExpiry by_size{.path = kVideos, .bytes = kRoundsPerPeriod * kVideoBytes};
    bus::SetRetention of_log{.path = kAging, .bytes = kRoundsPerPeriod * kReadingBytes};
    (void)co_await filesystem.set_expiry(std::move(by_age));
    (void)co_await filesystem.set_expiry(std::move(by_size));
    (void)co_await filesystem.set_retention(std::move(of_log));
    co_await filesystem.set_snapshot_schedule(kAging, period_, 2);
  }

  // One run of a program that cron starts.
  Task<> record(Filesystem& filesystem) {
    co_await stage_.pause(period_ / kRoundsPerPeriod);
    const std::uint64_t number = ++begun_;
    const std::string day = fmt::format("{}/{}", kPhotos, number / 4), video = fmt::format("{}/{}", kVideos, number);
    (void)co_await filesystem.make_directory(day, true);
    std::vector<Filesystem::SmallFile> photos{{kAging + "/latest", Bytes::of(std::string(500, 'l')), {true}}};
    for (const char side : {'a', 'b', 'c'})
      photos.push_back({fmt::format("{}/{}{}", day, number, side), Bytes::of(std::string(2000, side))});
    (void)co_await filesystem.store_small(std::move(photos));
    const std::shared_ptr<client::File> file = co_await filesystem.begin_file(video);
    co_await file->write(0, Bytes::of(std::string(kVideoBytes, 'v')));
    (void)co_await filesystem.finish_file(file, video, {});
    (void)co_await filesystem.open(kReadings, Filesystem::Open::create);
    const std::shared_ptr<client::Appender> log = co_await filesystem.open_appender(kReadings);
    (void)co_await log->append(Bytes::of(std::string(kReadingBytes, 'r')));
    co_await filesystem.sync_appends(kReadings);
    co_await filesystem.close_client();
    ++rounds_;
  }

  static Task<> read_all(Filesystem& filesystem) {
    for (const bus::ListTree::Entry& entry : (co_await filesystem.tree_page(kAging)).entries) {
      if (entry.info.type != bus::FileType::file) continue;
      const auto file = co_await filesystem.open(entry.info.path, Filesystem::Open::read).outcome();
      if (!file && file.error().code == Code::not_found) continue;  // it has just expired
      if (!file) co_await fail(file.error());
      const std::string bytes = co_await read_rest(*file);
      if (bytes.contains('\0')) co_await fail(Code::corrupt, "{} has zeros", entry.info.path);
    }
  }

  static Task<> process_photos(Filesystem& filesystem) {
    client::DirectoryConsumer consumer(filesystem, kPhotos, {.group = "indexer"});
    while (true) {
      for (client::Job& job : co_await consumer.jobs(8)) job.done();
    }
  }

  Task<> reboot(bool whole_site) {
    const std::vector<Daemon*> masters = site_.members(bus::kMaster);
    const Daemon* chosen = stage_.random.pick(masters);
    for (const Daemon* master : masters) {
      if (whole_site || master == chosen) site_.power_off(master->machine());
    }
    co_await stage_.pause(period_ / 3);
    for (Machine& machine : site_.machines()) site_.power_on(machine);
  }

  // The tables are counted in the state that the leader would start with, by the first word of their rows.
  Task<Sizes> measure() {
    Sizes sizes;
    for (const Machine& machine : site_.machines()) {
      for (Daemon* daemon : machine.daemons()) {
        const std::string role = daemon->is_master() ? "master" : "chunkserver";
        sizes[role + " KiB"] += daemon->disk().used() >> 10;
        for (const std::string& path : daemon->disk().files())
          ++sizes[fmt::format("{} files in {}/", role, path.contains('/') ? path.substr(0, path.find('/')) : ".")];
      }
    }
    SimDisk copy(site_.world(), 1);
    copy.restore(site_.leader().disk().image());
    const std::unique_ptr<Disk> disk = copy.mount(site_.world());
    const std::string dump = (co_await master::replay_directory(*disk, kSiteChunkSize)).dump();
    for (const auto line : std::views::split(dump, '\n')) {
      const std::string_view row(line);
      ++sizes[fmt::format("rows '{}'", row.substr(0, row.find_first_not_of("abcdefghijklmnopqrstuvwxyz_")))];
    }
    co_return sizes;
  }

  // The first third is the warm-up. Steady growth would raise the maximum by half, and double the minimum.
  std::string judge() {
    std::string text = fmt::format("{} rounds; the maximum in each third of {} periods:", rounds_, kAgingPeriods);
    for (const auto& [name, thirds] : sizes_) {
      const auto& [first, second, last] = thirds;
      const std::string course = fmt::format("{}: {}, {}, {}", name, first.most, second.most, last.most);
      if (last.most > second.most * 5 / 4 + 4 && last.least > second.least * 5 / 4) site_.found("growth", course);
      if (last.most > 3) text += "\n  " + course;
    }
    return text;
  }

  Stage& stage_;
  Operator& op_;
  Site& site_;
  const Duration period_;
  std::uint64_t begun_ = 0, rounds_ = 0;
  std::map<std::string, std::array<Range, 3>> sizes_;
  TaskGroup worker_;
};

}  // namespace

Task<std::string> age_site(Stage& stage) {
  AgingSite site(stage);
  co_return co_await site.run();
}

std::unique_ptr<Feature> aging_programs(Stage& stage) { return std::make_unique<AgingSite>(stage); }

}  // namespace gfs::sim::guarantees
