#include "master/files/expiry/expiry_scan.h"

#include "master/state/expiry/expirable.h"
#include "master/state/namespace/tree_walk.h"

namespace gfs::master {

namespace {

constexpr std::size_t kScannedAtOnce = 4000;
constexpr Duration kScanPause = 2ms;

}  // namespace

Task<> scan_for_expiry(const MasterState* state, Executor* executor, ExpiryScan scan) {
  const Namespace& names = state->names();
  const auto is_exempt = [&](std::string_view name, InodeId inode) {
    return is_own_entry(name) || (inode != scan.ignored_rule && state->expiry().find(inode) != nullptr);
  };
  std::size_t scanned = 0;
  TreeWalk::Visitor visitor;
  visitor.visit = [&](const std::string& path, InodeId inode) {
    if (is_exempt(std::string_view(path).substr(path.rfind('/') + 1), inode)) {
      scan.on_exempt(inode);
    } else if (names.inode(inode)->type != FileType::directory) {
      scan.on_file(inode);
    }
    return ++scanned % kScannedAtOnce != 0;
  };
  visitor.enters = [&](InodeId directory) {
    return directory != names.snapshots().directory() && !is_exempt(entry_name(names, directory), directory);
  };
  for (std::string after; names.inode(scan.holder) != nullptr;) {
    after = TreeWalk(names).run(scan.holder, after, visitor);
    if (after.empty()) break;
    co_await executor->sleep(kScanPause);
  }
}

}  // namespace gfs::master
