#include "master/files/services/retention_loop.h"

#include <vector>

#include "base/log.h"
#include "master/files/services/retention_planner.h"
#include "master/state/namespace/tree_walk.h"

namespace gfs::master {

namespace {

constexpr std::size_t kNamesAtOnce = 2000;
constexpr Duration kPause = 20ms;  // between batches, to leave time for other work

}  // namespace

Task<> RetentionLoop::run() {
  while (true) {
    co_await executor_.sleep(every_);
    const Result<> done = co_await round().outcome();
    if (!done) log::write_limited(log::Level::warn, "retention_waits", {{"why", done.error().text()}});
  }
}

Task<> RetentionLoop::round() {
  std::vector<InodeId> holders;
  for (const auto& [inode, rule] : state_.names().retention().rules()) holders.push_back(inode);
  for (InodeId holder : holders) {
    if (!in_doubt_().empty()) co_return;
    const Inode* inode = state_.names().inode(holder);
    if (inode == nullptr || state_.names().path_of(holder).empty()) continue;  // it is gone, or in the trash
    if (inode->type == FileType::directory) {
      co_await scan_directory(holder);
    } else {
      co_await trim_file(holder);
    }
  }
}

Task<> RetentionLoop::scan_directory(InodeId directory) {
  std::string after;
  do {
    const Namespace& names = state_.names();
    if (names.inode(directory) == nullptr) co_return;
    std::vector<InodeId> files;
    std::size_t looked = 0;
    TreeWalk::Visitor visitor;
    visitor.visit = [&](const std::string&, InodeId inode) {
      if (names.retention().rule(inode) == nullptr && plan_retention(state_, inode, journal_.now()))
        files.push_back(inode);
      return ++looked < kNamesAtOnce;
    };
    visitor.enters = [&](InodeId inner) {
      return names.retention().rule(inner) == nullptr && inner != names.snapshots().directory();
    };
    after = TreeWalk(names).run(directory, after, visitor);
    for (InodeId file : files) co_await trim_file(file);
    if (!after.empty()) co_await executor_.sleep(kPause);
  } while (!after.empty());
}

Task<> RetentionLoop::trim_file(InodeId file) {
  while (in_doubt_().empty() && state_.names().inode(file) != nullptr) {
    std::optional<TrimHeadOp> op = plan_retention(state_, file, journal_.now());
    if (!op) co_return;
    const std::uint32_t first = op->first;
    const Result<Decision> done = co_await journal_.commit(*std::move(op)).outcome();
    if (!done && done.error().code != Code::conflict && done.error().code != Code::not_found)
      co_await fail(Error(done.error()));
    if (!done || first == 0) co_return;
    log::info("head_let_go", {{"path", state_.names().name_of(file)}, {"begin", first * state_.chunk_size()}});
  }
}

}  // namespace gfs::master
