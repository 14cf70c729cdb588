#include "tests/sim/guarantees/expiry.h"

#include "tests/sim/site/inspections.h"

namespace gfs::sim::guarantees {
namespace {

using client::Filesystem;

const std::string kAged = kDirectory + "/aged", kSized = kDirectory + "/sized";
const std::string kStillOpen = kAged + "/open", kOwnEntry = kAged + "/.gfs-own";
constexpr Duration kAgeLimit = 60s;
constexpr std::uint64_t kPhotoBytes = 100, kPhotosKept = 10;

class Cameras final : public Feature {
 public:
  explicit Cameras(Stage& stage) : stage_(stage), op_(stage.op), site_(stage.site) {}

  Task<> start(TaskGroup& users) override {
    co_await op_.command("set the limits", set_limits);
    for (const std::string& top : {kAged, kSized})
      users.spawn(stage_.repeat("camera", std::bind_front(&Cameras::take_photo, this, top)));
  }

  void note_restore(Instant from, Instant) override {
    std::erase_if(photos_, [from](const auto& one) { return one.second.stored >= from; });
    paused_at_ = std::min(paused_at_, from);
  }

  Task<> after_outage() override {
    return op_.command("look for early expiry", std::bind_front(&Cameras::check_not_early, this));
  }

  Task<> check() override {
    if (paused_at_ != Instant::max()) co_return co_await after_outage();
    co_await op_.pause(kAgeLimit + 1min, 40);
    co_await op_.command("check the limits", std::bind_front(&Cameras::check_enforced, this));
  }

  Task<std::uint64_t> run() {
    TaskGroup cameras;
    co_await start(cameras);
    for (int round = 0; round < 6; ++round) {
      co_await op_.pause(stage_.random.jitter(25s), 20);
      co_await after_outage();
      co_await cut_power();
    }
    stage_.stopping = true;
    co_await op_.wait_until("the cameras have ended", [&cameras] { return cameras.empty(); });
    co_await check();
    co_return photos_.size();
  }

 private:
  struct Photo {
    Instant begun, stored;
  };

  static Task<> set_limits(Filesystem& filesystem) {
    (void)co_await filesystem.make_directory(kSized, true);
    (void)co_await filesystem.make_directory(kAged, true);
    co_await (co_await filesystem.open(kOwnEntry, Filesystem::Open::create))->close();
    const std::shared_ptr<client::File> open = co_await filesystem.open(kStillOpen, Filesystem::Open::create);
    co_await open->write(0, Bytes::of(std::string("begun")));
    co_await open->sync();
    bus::SetExpiry by_age{.path = kAged, .age_ms = to_ms(kAgeLimit)};
    bus::SetExpiry by_size{.path = kSized, .bytes = kPhotosKept * kPhotoBytes};
    (void)co_await filesystem.set_expiry(std::move(by_age));
    (void)co_await filesystem.set_expiry(std::move(by_size));
  }

  Task<> take_photo(std::string top, Filesystem& filesystem) {
    const std::uint64_t number = ++numbers_;
    const std::string day = fmt::format("{}/day{}", top, number / 8), path = fmt::format("{}/{}", day, number);
    const Instant begun = site_.now();
    (void)co_await filesystem.make_directory(day, true);
    const std::shared_ptr<client::File> file = co_await filesystem.begin_file(path);
    co_await file->write(0, Bytes::of(std::string(kPhotoBytes, 'p')));
    Filesystem::Finish finish;
    finish.attributes.mtime_ms = 1000;
    (void)co_await filesystem.finish_file(file, path, finish);
    photos_[path] = {begun, site_.now()};
    co_await stage_.pause(2s);
  }

  Task<> cut_power() {
    const bool whole_site = stage_.random.chance(0.3);
    const Daemon* chosen = stage_.random.pick(site_.members(bus::kMaster));
    for (const Daemon* master : site_.members(bus::kMaster)) {
      if (whole_site || master == chosen) site_.power_off(master->machine());
    }
    co_await stage_.pause(10s);
    for (Machine& machine : site_.machines()) site_.power_on(machine);
    co_await check_whole(op_);
  }

  static Task<std::set<std::string>> list_files(Filesystem& filesystem) {
    std::set<std::string> paths;
    for (const std::string& top : {kAged, kSized}) {
      const bus::ListTree::Reply page = co_await filesystem.tree_page(top);
      for (const bus::ListTree::Entry& entry : page.entries) {
        if (entry.info.type == bus::FileType::file) paths.insert(entry.info.path);
      }
    }
    co_return paths;
  }

  Task<> check_not_early(Filesystem& filesystem) {
    const std::map<std::string, Photo> stored = photos_;
    const std::set<std::string> present = co_await list_files(filesystem);
    for (const std::string& path : {kStillOpen, kOwnEntry}) {
      if (!present.contains(path)) site_.found("expiry", path + " has expired");
    }
    Instant last_gone = Instant::min(), first_kept = Instant::max();
    for (const auto& [path, photo] : stored) {
      const bool is_there = present.contains(path);
      if (!is_there && photo.begun > paused_at_) site_.found("expiry", path + " has expired after a restore");
      // A machine's clock may run fast.
      if (path.starts_with(kAged) && !is_there && site_.now() - photo.begun < kAgeLimit * 9 / 10)
        site_.found("expiry", path + " has expired early");
      if (path.starts_with(kSized) && is_there) first_kept = std::min(first_kept, photo.stored);
      if (path.starts_with(kSized) && !is_there) last_gone = std::max(last_gone, photo.begun);
    }
    if (last_gone > first_kept) site_.found("expiry", "a file has expired before an older one");
    if (last_gone != Instant::min() && count_below(present, kSized) < kPhotosKept)
      site_.found("expiry", "more files have expired than the size limit requires");
  }

  Task<> check_enforced(Filesystem& filesystem) {
    co_await check_not_early(filesystem);
    const std::set<std::string> present = co_await list_files(filesystem);
    if (count_below(present, kAged) != 2 || count_below(present, kSized) > kPhotosKept)
      site_.found("expiry", fmt::format("the limits are not enforced: {}", fmt::join(present, " ")));
  }

  static std::uint64_t count_below(const std::set<std::string>& paths, const std::string& top) {
    const auto is_below = [&top](const std::string& path) { return path.starts_with(top); };
    return static_cast<std::uint64_t>(std::ranges::count_if(paths, is_below));
  }

  Stage& stage_;
  Operator& op_;
  Site& site_;
  std::uint64_t numbers_ = 0;
  Instant paused_at_ = Instant::max();
  std::map<std::string, Photo> photos_;  // acknowledged, by path
};

}  // namespace

Task<std::uint64_t> expire_files(Stage& stage) {
  Cameras cameras(stage);
  co_return co_await cameras.run();
}

std::unique_ptr<Feature> expiring_files(Stage& stage) { return std::make_unique<Cameras>(stage); }

}  // namespace gfs::sim::guarantees
