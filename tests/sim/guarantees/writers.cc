#include "tests/sim/guarantees/writers.h"

namespace gfs::sim::guarantees {

using client::Filesystem;

Writers::Writers(Stage& stage)
    : stage_(stage),
      node_(stage.site.world()),
      random_(stage.random.next()),
      keys_(load_keyring(stage.key())),
      bus_(stage.site.network(), node_, kUserHost),
      kernel_(node_, random_.next()),
      volume_(node_, random_, bus_, kernel_,
              {.client = with_keys(stage.client_settings(), bus_, keys_), .path = kDirectory}),
      calls_(node_, kernel_, volume_) {}

void Writers::start(TaskGroup& tasks) {
  for (const Way way : {Way::file, Way::appender, Way::by_path, Way::cursor})
    tasks.spawn(stage_.repeat("writer", std::bind_front(&Writers::write_with_library, this, way)));
  for (const Way way : {Way::mount_write, Way::mount_append, Way::mount_sync_append})
    tasks.spawn(stage_.repeat("mount writer", [this, way](Filesystem&) { return write_with_mount(way); }));
  for (int i = 0; i < 3; ++i) tasks.spawn(stage_.repeat("reader", std::bind_front(&Writers::read_slowly, this)));
}

Task<> Writers::check(Filesystem& filesystem, std::string checker, Instant synced_by) {
  std::vector<std::string> names;
  for (const auto& [name, written] : files_) names.push_back(name);
  const auto check_one = [&](std::size_t number) -> Task<> {
    const std::string& name = names[number];
    const Written& written = files_.at(name);
    const auto later = written.synced.upper_bound(synced_by);
    if (later == written.synced.begin()) co_return;
    const std::string expected = written.bytes.substr(0, std::prev(later)->second);
    const auto file =
        co_await filesystem.open(fmt::format("{}/{}", kDirectory, name), Filesystem::Open::read).outcome();
    const Result<std::string> found = file ? co_await read_rest(*file).outcome() : fail(file.error());
    ++checked_;
    if (!found) co_return stage_.site.found(checker, fmt::format("{} was synced, but: {}", name, found.error().text()));
    if (found->starts_with(expected)) co_return;
    stage_.site.found("durability",
                      fmt::format("{} was synced with {} bytes, but has {} and differs at {}", name, expected.size(),
                                  found->size(), std::ranges::mismatch(expected, *found).in1 - expected.begin()));
  };
  co_await check_each(names.size(), check_one);
}

void Writers::note_restore(Instant from, Instant to) {
  for (auto& [name, written] : files_)
    written.synced.erase(written.synced.lower_bound(from), written.synced.upper_bound(to));
}

std::string Writers::new_name(Way way) {
  std::string name = fmt::format("way{}-{}", std::to_underlying(way), ++names_);
  if (way != Way::file && way != Way::mount_write) logs_[way] = name;
  return name;
}

Task<> Writers::write_with_library(Way way, Filesystem& filesystem) {
  const std::string name = new_name(way), path = kDirectory + "/" + name;
  Calls calls;
  if (way == Way::file) {
    const auto file = co_await filesystem.open(path, Filesystem::Open::create);
    calls.write = [file](std::uint64_t offset, std::string bytes) {
      return file->write(offset, Bytes::of(std::move(bytes)));
    };
    calls.sync = [file] { return file->sync(); };
    co_return co_await write(way, name, std::move(calls));
  }
  const auto appender = co_await filesystem.open_appender(path);
  calls.write = [&](std::uint64_t, std::string bytes) -> Task<> {
    (void)co_await appender->append(Bytes::of(std::move(bytes)));
  };
  calls.sync = [&]() -> Task<> {
    if (way == Way::appender) co_await appender->sync();
    if (way == Way::by_path) co_await filesystem.sync_appends(path);
    if (way == Way::cursor) (void)co_await filesystem.set_cursor({"writer", bus::ReadFrom::now});
  };
  co_await write(way, name, std::move(calls));
}

Task<> Writers::write_with_mount(Way way) {
  const std::string name = new_name(way);
  const mounts::OpenFile file = co_await calls_.open(name, mounts::Access::create);
  Calls calls;
  calls.write = [&](std::uint64_t offset, std::string bytes) {
    if (way == Way::mount_write) return file->write(offset, std::move(bytes));
    if (way == Way::mount_append) return file->append(std::move(bytes));
    return volume_.write(file->handle(), 0, std::move(bytes), {.appends = true, .direct = true, .syncs_data = true});
  };
  if (way != Way::mount_sync_append) calls.sync = [&] { return file->sync(); };
  co_await write(way, name, std::move(calls));
}

Task<> Writers::write(Way way, std::string name, Calls calls) {
  Written& written = files_[name];
  const std::uint64_t size_max = random_.chance(0.3) ? 40'000 : 200;
  // A backup may then have the file without its chunk.
  if (random_.chance(0.5)) co_await stage_.pause(8s);
  for (int count = 0; count < 30 && !stage_.stopping; ++count) {
    co_await stage_.wait_for_turn(std::to_underlying(way));
    const std::string bytes(1 + random_.below(size_max), static_cast<char>('0' + count));
    co_await calls.write(written.bytes.size(), bytes);
    written.bytes += bytes;
    const bool syncs = !calls.sync || random_.chance(0.15);
    if (syncs && calls.sync) co_await calls.sync();
    if (syncs) written.synced[stage_.site.now()] = written.bytes.size();
    co_await stage_.pause(random_.chance(0.02) ? 20s : 600ms);
  }
}

Task<> Writers::read_slowly(Filesystem& filesystem) {
  const std::string name = std::next(logs_.begin(), static_cast<int>(random_.below(logs_.size())))->second;
  std::string bytes;
  if (random_.chance(0.3)) {
    const mounts::OpenFile file = co_await calls_.open(name, mounts::Access::read);
    (void)co_await file->status();
    co_await stage_.pause(5s);
    bytes = co_await file->read_all();
  } else {
    const auto file = co_await filesystem.open(kDirectory + "/" + name, Filesystem::Open::read);
    co_await stage_.pause(random_.chance(0.2) ? 40s : 4s);
    bytes = co_await read_rest(file);
  }
  if (bytes.contains('\0')) stage_.site.found("reads", fmt::format("{} has a zero at {}", name, bytes.find('\0')));
}

}  // namespace gfs::sim::guarantees
