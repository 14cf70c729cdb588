#include "tests/sim/mount/users/removed_files.h"

#include "tests/sim/mount/users/numbers.h"

namespace gfs::sim::mounts {

Task<> RemovedFiles::round(MountProcess& process) {
  if (process.removed_file) co_return;
  const std::string path = fmt::format("removed{}", ++names_);
  const std::string content = repeated(names_, random_.chance(0.2) ? 270'000 : 5000);
  OpenFile file = co_await process.calls.open(path, Access::create_new);
  co_await file->write(0, content);
  co_await file->sync();
  process.note(fmt::format("keeps {} open, inode {}", path, file->inode()->node()));
  if (random_.chance(0.5)) {
    co_await process.calls.remove(path, false);
  } else {
    const bool removed = (co_await scene_.client().remove_now(in_cluster(path)).outcome()).has_value();
    co_await process.node.sleep(Duration::zero());  // the mount may be paused, unlike the client
    if (!removed) co_return;
  }
  contents_[file->inode()->node()] = content;
  process.removed_file = std::move(file);
  if (!first_removal_) first_removal_ = scene_.world.now();
}

Task<> RemovedFiles::outlast_lingering() {
  if (first_removal_) co_await scene_.world.sleep_until(std::max(scene_.world.now(), *first_removal_ + 80s));
}

Task<> RemovedFiles::check_usable(MountProcess& process) {
  if (!process.removed_file) co_return;
  Descriptor& file = *process.removed_file;
  const std::string expected = contents_.at(file.inode()->node()) + "more";
  co_await file.write(expected.size() - 4, "more");
  co_await file.sync();
  file.inode()->drop_pages();
  if (co_await file.read_all() != expected || (co_await file.status()).links != 0)
    scene_.found("posix", process.host + " reads the wrong bytes or link count of a file that was removed while open");
}

Task<> RemovedFiles::check_deleted() {
  const Instant end = scene_.world.now() + std::chrono::milliseconds(bus::MountStep::kKeepMs) + 1min;
  for (const auto& [node, content] : contents_) {
    while (true) {
      const auto looked = co_await scene_.ask_master(bus::MountLook{.inode = InodeId{node}}).outcome();
      if (!looked && looked.error().code == Code::not_found) break;
      if (scene_.world.now() > end) co_return scene_.found("leaks", fmt::format("the removed inode {} stays", node));
      co_await scene_.world.sleep(10s);
    }
  }
}

}  // namespace gfs::sim::mounts
