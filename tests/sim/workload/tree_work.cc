#include "tests/sim/workload/tree_work.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <optional>

namespace gfs::sim {

namespace {

const std::string kChecker = "snapshot", kSource = "/in", kOutside = "/out";
constexpr std::uint32_t kKeep = 1;
constexpr std::size_t kNamesMax = 16;

bool is_at_or_below(const std::string& path, const std::string& top) {
  return path == top || path.starts_with(top + "/");
}

}  // namespace

Task<> TreeWork::one_tree() {
  co_await build();
  const bool scheduled = choices_.chance(0.3);
  co_await (scheduled ? with_schedule() : with_request());
  nodes_.clear();
  (void)co_await filesystem_.remove_now(root_, true);
}

Task<> TreeWork::end_schedules() {
  const auto schedules = co_await filesystem_.snapshot_schedules();
  for (const auto& one : schedules) (void)co_await filesystem_.set_snapshot_schedule(one.path, {}, 0).outcome();
}

Task<> TreeWork::build() {
  root_ = fmt::format("/trees/t{}", ++shared_.last_tree);
  began_ = world_.now();
  nodes_.clear();
  for (const std::string& path : {kSource, kOutside, kSource + "/a", kSource + "/z", kSource + "/z/z"}) {
    co_await filesystem_.make_directory(root_ + path, true);
    nodes_[path] = {};
  }
  for (std::uint64_t left = choices_.between(3, 6); left > 0; --left) co_await add_file(new_path());
  states_.clear();
  note_state();
}

Task<> TreeWork::with_request() {
  const std::string name = root_.substr(root_.rfind('/') + 1);
  std::optional<Result<bus::CreateSnapshot::Reply>> made;
  TaskGroup group;
  group.spawn(filesystem_.create_snapshot(root_ + kSource, name),
              [&made](Result<bus::CreateSnapshot::Reply> result) { made = std::move(result); });
  for (int left = 150; left > 0 && !made && !shared_.stopping; --left) co_await change();
  co_await group.idle();
  if (!made || !*made) co_return;
  const std::size_t states = states_.size();
  std::vector<std::string> files;
  for (const auto& [path, node] : nodes_) {
    if (node.file) files.push_back(path);
  }
  for (const std::string& path : files) co_await write(path);
  co_await check(name, states);
  (void)co_await filesystem_.remove_snapshot(name);
}

Task<> TreeWork::with_schedule() {
  co_await end_schedules();
  co_await filesystem_.set_snapshot_schedule(root_ + kSource, 1s, kKeep);
  std::string newest;
  for (int left = 8; left > 0 && !shared_.stopping; --left) {
    co_await change();
    co_await node_.sleep(choices_.jitter(1s));
    const auto schedules = co_await filesystem_.snapshot_schedules();
    const auto own = std::ranges::find(schedules, root_ + kSource, &bus::ListSnapshotSchedules::Schedule::path);
    if (own == schedules.end()) break;  // another client has ended it
    newest = own->newest;
    if (own->snapshots > kKeep + 1)
      shared_.history.found(kChecker,
                            fmt::format("{} keeps {} snapshots and has {}", own->path, kKeep, own->snapshots));
  }
  co_await filesystem_.set_snapshot_schedule(root_ + kSource, {}, 0);
  if (newest.empty()) co_return;
  co_await check(newest, states_.size());
  (void)co_await filesystem_.remove_snapshot(newest);
}

Task<> TreeWork::change() {
  const std::uint64_t kind = choices_.below(nodes_.size() < kNamesMax ? 10 : 9);
  const bool plenty = std::ranges::count_if(nodes_, [](const auto& one) { return one.second.file != nullptr; }) > 3;
  const std::string file = any_path(false), directory = any_path(true), fresh = new_path();
  const bool movable = directory != kSource && directory != kOutside;
  if (kind < 4 && !file.empty()) {
    co_await write(file);
  } else if (kind < 6 && !file.empty()) {
    co_await move(file, fresh);
  } else if (kind < 8 && movable && !is_at_or_below(fresh, directory)) {
    co_await move(directory, fresh);
  } else if (kind == 8 && plenty && choices_.chance(0.3) && movable) {
    co_await remove(directory);
  } else if (kind == 8 && plenty) {
    co_await remove(file);
  } else if (kind == 9 || file.empty()) {
    co_await filesystem_.make_directory(root_ + fresh);
    nodes_[fresh] = {};
    note_state();
  }
}

Task<> TreeWork::add_file(std::string path) {
  std::shared_ptr<client::File> file = co_await filesystem_.open(root_ + path, client::Filesystem::Open::create);
  nodes_[path] = {"", std::move(file)};
  co_await write(path);
}

Task<> TreeWork::write(std::string path) {
  Node& node = nodes_.at(path);
  node.content = fmt::format("{:08}", ++last_number_);
  Bytes bytes = Bytes::of(node.content);
  co_await node.file->write(0, std::move(bytes));
  note_state();
}

Task<> TreeWork::move(std::string from, std::string to) {
  (void)co_await filesystem_.rename(root_ + from, root_ + to, false);
  std::map<std::string, Node> after;
  for (auto& [path, node] : nodes_)
    after[is_at_or_below(path, from) ? to + path.substr(from.size()) : path] = std::move(node);
  nodes_ = std::move(after);
  note_state();
}

Task<> TreeWork::remove(std::string path) {
  (void)co_await filesystem_.remove_now(root_ + path, true);
  std::erase_if(nodes_, [&](const auto& one) { return is_at_or_below(one.first, path); });
  note_state();
}

// Empty: there is no file.
std::string TreeWork::any_path(bool directory) {
  std::vector<std::string> paths;
  for (const auto& [path, node] : nodes_) {
    if ((node.file == nullptr) == directory) paths.push_back(path);
  }
  return paths.empty() ? "" : choices_.pick(paths);
}

void TreeWork::note_state() {
  State& state = states_.emplace_back();
  for (const auto& [path, node] : nodes_) {
    if (path.starts_with(kSource + "/")) state[path.substr(kSource.size())] = node.content;
  }
}

Task<> TreeWork::read_tree(std::string top, std::string below, State* state) {
  const std::vector<client::FileInfo> entries = co_await filesystem_.list(top + below);
  for (const client::FileInfo& entry : entries) {
    const std::string path = entry.path.substr(top.size());
    if (entry.type == client::FileType::directory) {
      (*state)[path] = "/";
      co_await read_tree(top, path, state);
      continue;
    }
    std::shared_ptr<client::File> file = co_await filesystem_.open(entry.path, client::Filesystem::Open::read);
    const Bytes content = co_await file->read(0, 100);
    (*state)[path] = content.view();
  }
}

Task<> TreeWork::check(std::string snapshot, std::size_t states) {
  State found;
  co_await read_tree("/.snapshots/" + snapshot, "", &found);
  // A power cut of all machines may have lost writes, none of which were synced.
  if (shared_.history.last_loss >= began_) co_return;
  const auto end = states_.begin() + static_cast<std::ptrdiff_t>(states);
  if (std::find(states_.begin(), end, found) != end) co_return;
  shared_.history.found(kChecker, fmt::format("{} shows {}, which {} never was; it began as {}, and ended as {}",
                                              snapshot, found, root_ + kSource, states_.front(), *(end - 1)));
}

}  // namespace gfs::sim
