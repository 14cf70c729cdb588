#include "tests/sim/mount/users/common_tree.h"

#include <sys/stat.h>

#include <cerrno>

#include "tests/sim/cluster/hardware.h"

namespace gfs::sim::mounts {

namespace {

Task<> look_up_later(MountProcess& process, std::string path, Duration delay) {
  co_await process.node.sleep(delay);
  (void)co_await process.calls.status(std::move(path));
}

}  // namespace

Task<> CommonTree::create() {
  for (const char* path : {"common/d0", "races"}) co_await scene_.client().make_directory(in_cluster(path), true);
}

Task<> CommonTree::round(MountProcess& process) {
  Result<> done = co_await call(process).outcome();
  const std::set<int> collisions = {ENOENT, EEXIST, ENOTEMPTY, ESTALE, EINVAL};
  // A writer whose chunk gets a new version reads its unsynced bytes back. If another client has overwritten or truncated
  // them without a lock, the writer cannot tell that from a loss, and reports one.
  if (!done && done.error().message.contains("before it was synced")) co_return;
  if (!done && !collisions.contains(errno_of(done.error()))) co_await std::move(done);
}

Task<> CommonTree::call(MountProcess& process) {
  SystemCalls& calls = process.calls;
  const char kind = random_.chance(0.3) ? 'd' : 'f';
  const std::string path = any_path(kind), other = any_path(kind);
  const std::uint64_t choice = random_.below(100);
  process.note(fmt::format("call {} with {} and {}", choice, path, other));
  if (choice < 15) {
    (void)co_await calls.status(path);
  } else if (choice < 25) {
    (void)co_await calls.list(path.substr(0, path.rfind('/')), true, random_.between(1, 8));
  } else if (choice < 35) {
    co_await calls.change(path, {.mode = static_cast<std::uint32_t>(random_.below(01000))});
  } else if (choice < 45) {
    co_await calls.remove(path, kind == 'd');
  } else if (choice < 60) {
    co_await calls.rename(path, other, random_.chance(0.7) ? mount::RenameMode::replace : mount::RenameMode::exchange);
  } else if (kind == 'd') {
    co_await calls.make(path, {.mode = S_IFDIR | 0755, .owner = SystemCalls::kUser});
  } else if (choice < 70) {
    co_await calls.link(path, other);
  } else if (choice < 80) {
    (void)co_await calls.read_file(path);
  } else {
    co_await change_file(process, path);
  }
}

Task<> CommonTree::change_file(MountProcess& process, std::string path) {
  const OpenFile file = co_await process.calls.open(std::move(path), Access::create);
  std::string bytes(random_.between(1, 5000), static_cast<char>(random_.between('a', 'z')));
  if (random_.chance(0.3)) co_await file->truncate(random_.chance(0.5) ? 0 : random_.below(5000));
  co_await (random_.chance(0.2) ? file->append(std::move(bytes)) : file->write(random_.below(3000), std::move(bytes)));
  co_await file->close();
}

Task<> CommonTree::client_round() {
  client::Filesystem& client = scene_.client();
  const char kind = random_.chance(0.3) ? 'd' : 'f';
  const std::string path = in_cluster(any_path(kind)), other = in_cluster(any_path(kind));
  const std::uint64_t choice = random_.below(100);
  scene_.note("client", fmt::format("call {} with {} and {}", choice, path, other));
  if (choice < 20) {
    (void)co_await (random_.chance(0.5) ? client.remove(path, true) : client.remove_now(path, true));
  } else if (choice < 40) {
    (void)co_await client.rename(path, other, true);
  } else if (choice < 50) {
    (void)co_await client.set_attributes(path, {.mode = static_cast<std::int64_t>(random_.below(01000))});
  } else if (choice < 60) {
    (void)co_await client.create_snapshot(path, other);
  } else if (choice < 70) {
    const bus::ListTrash::Reply trash = co_await client.trash_page();
    if (trash.items.empty()) co_return;
    const bus::ListTrash::Item item = random_.pick(trash.items);
    if (item.path.starts_with(in_cluster("common/"))) (void)co_await client.restore_trash(item.item, item.path);
  } else if (kind == 'd') {
    (void)co_await client.make_directory(path);
  } else if (choice < 80) {
    (void)co_await client.truncate(path, random_.below(5000));
  } else {
    const std::shared_ptr<client::File> file = co_await client.begin_file(path);
    co_await file->append(Bytes::of(std::string(random_.below(5000), 'C')));
    co_await client.finish_file(file, path, {.replace = true});
  }
}

Task<> CommonTree::race(const Mounts& mounts) {
  const std::string name = fmt::format("races/{}", ++races_), path = in_cluster(name);
  co_await scene_.client().create(path);
  scene_.note("client", "race for " + name);
  for (const std::unique_ptr<MountProcess>& process : mounts) {
    if (process) process->run_once(look_up_later(*process, name, random_.jitter(1ms)));
  }
  co_await scene_.world.sleep(random_.jitter(allow_for(scene_.plan, 3ms, 2)));
  const std::uint64_t choice = random_.below(3);
  if (choice == 0) (void)co_await scene_.client().set_attributes(path, {.mode = 0600});
  if (choice == 1) (void)co_await scene_.client().rename(path, path + ".moved");
  if (choice == 2) (void)co_await scene_.client().remove(path);
}

std::string CommonTree::any_path(char kind) {
  std::string path = "common";
  for (int depth = 0; depth < 2 && random_.chance(0.3); ++depth) path += fmt::format("/d{}", random_.below(2));
  return fmt::format("{}/{}{}", path, kind, random_.below(kind == 'd' ? 2 : 3));
}

}  // namespace gfs::sim::mounts
