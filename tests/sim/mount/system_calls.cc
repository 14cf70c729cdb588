#include "tests/sim/mount/system_calls.h"

#include <sys/stat.h>

#include <cerrno>
#include <ranges>

#include "client_cli/mount/errors.h"

namespace gfs::sim::mounts {

namespace {

// Expires the names of a change that has failed or was interrupted.
struct NamesInDoubt {
  ~NamesInDoubt() {
    for (const NameRef& name : names) {
      if (name) name->until = {};
    }
  }
  std::vector<NameRef> names;
};

bool is_directory(const NameRef& name) { return S_ISDIR(name->inode->status.mode); }

Result<> check_type(const NameRef& name, bool directory) {
  if (is_directory(name) == directory) return {};
  return fail(directory ? Code::not_a_directory : Code::is_a_directory, "the kernel finds another type");
}

}  // namespace

int errno_of(const Error& error) { return mount::errno_of(error, mount::Call::name); }

template <class Attempt>
auto SystemCalls::retrying(Attempt attempt) -> decltype(attempt(false)) {
  auto result = co_await attempt(false).outcome();
  if (!result && errno_of(result.error()) == ESTALE) result = co_await attempt(true).outcome();
  co_return co_await std::move(result);
}

Task<mount::Status> SystemCalls::status(std::string path) {
  return retrying([this, path](bool fresh) -> Task<mount::Status> {
    InodeRef inode = co_await walk(path, fresh);
    co_return co_await refresh(std::move(inode));
  });
}

Task<> SystemCalls::change(std::string path, mount::StatusChange change) {
  return retrying([this, path, change](bool fresh) -> Task<> {
    InodeRef inode = co_await walk(path, fresh);
    if (change.size && !S_ISREG(inode->status.mode)) co_await fail(Code::invalid_argument, "{} is no file", path);
    co_await change_inode(std::move(inode), change);
  });
}

Task<std::string> SystemCalls::read_link(std::string path) {
  return retrying([this, path](bool fresh) -> Task<std::string> {
    const InodeRef inode = co_await walk(path, fresh);
    co_return co_await volume_.read_link(inode->node());
  });
}

Task<> SystemCalls::make(std::string path, mount::NewInode inode) {
  return retrying([this, path, inode](bool fresh) -> Task<> {
    const Place place = co_await lock_place(path, fresh);
    if (co_await find(place.directory, place.name, true, true)) co_await fail(Code::already_exists, "{} exists", path);
    const mount::Entry entry = co_await volume_.make(place.directory->node(), place.name, inode);
    kernel_.cache_entry(*place.directory, place.name, entry, SimKernel::kNewest);
    place.directory->until = {};
  });
}

Task<> SystemCalls::link(std::string from, std::string to) {
  return retrying([this, from, to](bool fresh) -> Task<> {
    const InodeRef inode = co_await walk(from, fresh);
    if (S_ISDIR(inode->status.mode)) co_await fail(Code::is_a_directory, "{} is a directory", from);
    const Place place = co_await lock_place(to, fresh);
    if (co_await find(place.directory, place.name, true, true)) co_await fail(Code::already_exists, "{} exists", to);
    const Semaphore::Held held = co_await inode->lock.take(kExclusive);
    const mount::Entry entry = co_await volume_.link(inode->node(), place.directory->node(), place.name);
    kernel_.cache_entry(*place.directory, place.name, entry, SimKernel::kNewest);
    place.directory->until = {};
  });
}

Task<> SystemCalls::remove(std::string path, bool directory) {
  return retrying([this, path, directory](bool fresh) -> Task<> {
    const Place place = co_await lock_place(path, fresh);
    const NameRef name = co_await find(place.directory, place.name, fresh, true);
    if (!name) co_await fail(Code::not_found, "there is no {}", path);
    co_await check_type(name, directory);
    const Semaphore::Held held = co_await name->inode->lock.take(directory ? 0 : kExclusive);
    const NamesInDoubt doubt{{name}};
    co_await volume_.remove(place.directory->node(), place.name, directory);
    place.directory->names.erase(place.name);
    place.directory->until = name->inode->until = {};
  });
}

Task<> SystemCalls::rename(std::string from, std::string to, mount::RenameMode mode) {
  return retrying([this, from, to, mode](bool fresh) { return try_rename(from, to, mode, fresh); });
}

Task<> SystemCalls::try_rename(std::string from, std::string to, mount::RenameMode mode, bool fresh) {
  Place source = co_await find_place(from, fresh);
  Place target = co_await find_place(to, fresh);
  const Semaphore::Held only_rename = co_await rename_lock_.take(1);
  source.lock = co_await source.directory->lock.take(kExclusive);
  if (target.directory != source.directory) target.lock = co_await target.directory->lock.take(kExclusive);
  const NameRef moved = co_await find(source.directory, source.name, fresh, true);
  const NameRef other = co_await find(target.directory, target.name, fresh, true);
  const bool exchange = mode == mount::RenameMode::exchange;
  if (!moved || (exchange && !other)) co_await fail(Code::not_found, "there is no {} or {}", from, to);
  if (other && mode == mount::RenameMode::no_replace) co_await fail(Code::already_exists, "{} exists", to);
  if (other && other->inode == moved->inode) co_return;
  if (other && !exchange) co_await check_type(other, is_directory(moved));
  NamesInDoubt doubt{{moved, other}};
  co_await volume_.rename(source.directory->node(), source.name, target.directory->node(), target.name, mode);
  doubt.names.clear();
  source.directory->names.erase(source.name);
  if (exchange) source.directory->names[source.name] = other;
  target.directory->names[target.name] = moved;
  source.directory->until = target.directory->until = moved->inode->until = {};
  if (other) other->inode->until = {};
}

Task<std::vector<bus::ExtendedAttribute>> SystemCalls::xattrs(std::string path) {
  return retrying([this, path](bool fresh) -> Task<std::vector<bus::ExtendedAttribute>> {
    const InodeRef inode = co_await walk(path, fresh);
    co_return co_await volume_.xattrs(inode->node());
  });
}

Task<> SystemCalls::set_xattr(std::string path, bus::ExtendedAttribute attribute, mount::XattrMode mode) {
  return retrying([this, path, attribute, mode](bool fresh) -> Task<> {
    const InodeRef inode = co_await walk(path, fresh);
    const Semaphore::Held held = co_await inode->lock.take(kExclusive);
    co_await volume_.set_xattr(inode->node(), attribute, mode);
    inode->until = {};
  });
}

Task<OpenFile> SystemCalls::open(std::string path, Access access) {
  return retrying(
      [this, path, access, thread = ++last_thread_](bool fresh) { return try_open(path, access, fresh, thread); });
}

Task<OpenFile> SystemCalls::try_open(std::string path, Access access, bool fresh, mount::ThreadId thread) {
  InodeRef inode;
  if (access == Access::read || access == Access::write) {
    inode = co_await walk(path, fresh);
  } else {
    const bool exclusive = access == Access::create_new;
    const Place place = co_await lock_place(path, fresh);
    const NameRef name = co_await find(place.directory, place.name, fresh || exclusive, true);
    if (name && exclusive) co_await fail(Code::already_exists, "{} exists", path);
    if (!name) {
      const mount::NewInode file{.mode = S_IFREG | kFileMode, .owner = kUser};
      const mount::Created created = co_await volume_.create(place.directory->node(), place.name, file, exclusive);
      inode = kernel_.cache_entry(*place.directory, place.name, created.entry, SimKernel::kNewest)->inode;
      place.directory->until = {};
      co_return std::make_unique<Descriptor>(*this, inode, created.handle, thread);
    }
    inode = name->inode;
  }
  if (!S_ISREG(inode->status.mode)) co_await fail(Code::invalid_argument, "{} is no file", path);
  (void)co_await refresh(inode);  // to check permissions
  if (!fresh && open_delay_ > Duration::zero()) co_await executor_.sleep(open_delay_);
  const mount::Opened opened = co_await volume_.open(inode->node(), access != Access::read, thread);
  if (!opened.keep_pages) inode->drop_pages();
  co_return std::make_unique<Descriptor>(*this, inode, opened.handle, thread);
}

Task<OpenFile> SystemCalls::open_directory(std::string path) {
  return retrying([this, path, thread = ++last_thread_](bool fresh) -> Task<OpenFile> {
    const InodeRef inode = co_await walk(path, fresh);
    if (!S_ISDIR(inode->status.mode)) co_await fail(Code::not_a_directory, "{} is no directory", path);
    const mount::HandleId handle = co_await volume_.open_directory(inode->node(), thread);
    co_return std::make_unique<Descriptor>(*this, inode, handle, thread);
  });
}

Task<std::map<std::string, mount::Status>> SystemCalls::list(std::string path, bool with_status, std::size_t at_once) {
  const OpenFile directory = co_await open_directory(path);
  const InodeRef inode = directory->inode();
  std::map<std::string, mount::Status> found;
  std::uint64_t position = 0;
  for (std::size_t taken = 1; taken > 0;) {
    const Semaphore::Held held = co_await inode->lock.take(kShared);
    const std::uint64_t asked = kernel_.version();
    taken = 0;
    const auto take = [&](const mount::Listed& one) {
      if (taken == at_once) return false;
      ++taken;
      position = one.next;
      if (one.name == "." || one.name == "..") return true;
      CHECK(found.emplace(one.name, one.status).second, "a listing has each name once");
      if (one.counted) kernel_.cache_entry(*inode, one.name, {one.status, one.status.valid}, asked);
      return true;
    };
    co_await volume_.list(directory->handle(), position, with_status, take);
  }
  co_await directory->close();
  co_return found;
}

Task<> SystemCalls::sync_directory(std::string path) {
  const OpenFile directory = co_await open_directory(std::move(path));
  co_await directory->sync();
  co_await directory->close();
}

Task<std::string> SystemCalls::read_file(std::string path) {
  const OpenFile file = co_await open(std::move(path), Access::read);
  std::string content = co_await file->read_all();
  co_await file->close();
  co_return content;
}

Task<InodeRef> SystemCalls::walk(std::string path, bool fresh) {
  InodeRef inode = kernel_.root();
  for (const auto part : std::views::split(path, '/')) {
    if (!S_ISDIR(inode->status.mode)) co_await fail(Code::not_a_directory, "{} leads through a file", path);
    (void)co_await refresh(inode);  // to check permissions
    const NameRef name = co_await find(inode, std::string(part.begin(), part.end()), fresh, false);
    if (!name) co_await fail(Code::not_found, "there is no {}", path);
    inode = name->inode;
  }
  co_return inode;
}

Task<SystemCalls::Place> SystemCalls::find_place(std::string path, bool fresh) {
  const std::size_t slash = path.rfind('/');
  const InodeRef directory = co_await walk(slash == std::string::npos ? "" : path.substr(0, slash), fresh);
  if (!S_ISDIR(directory->status.mode)) co_await fail(Code::not_a_directory, "{} leads through a file", path);
  (void)co_await refresh(directory);
  co_return Place{directory, path.substr(slash + 1)};
}

Task<SystemCalls::Place> SystemCalls::lock_place(std::string path, bool fresh) {
  Place place = co_await find_place(std::move(path), fresh);
  place.lock = co_await place.directory->lock.take(kExclusive);
  co_return place;
}

Task<NameRef> SystemCalls::find(InodeRef directory, std::string name, bool fresh, bool locked) {
  const auto known = directory->names.find(name);
  if (known != directory->names.end() && !fresh && kernel_.is_valid(known->second->until)) co_return known->second;
  Semaphore::Held held;
  if (!locked) held = co_await directory->lock.take(kShared);
  const std::uint64_t asked = kernel_.version();
  Result<mount::Entry> entry = co_await volume_.lookup(directory->node(), name).outcome();
  if (entry) co_return kernel_.cache_entry(*directory, name, *entry, asked);
  directory->names.erase(name);
  if (errno_of(entry.error()) != ENOENT) co_await fail(std::move(entry));
  co_return nullptr;
}

Task<mount::Status> SystemCalls::refresh(InodeRef inode, mount::ThreadId thread) {
  if (kernel_.is_valid(inode->until)) co_return inode->status;
  const std::uint64_t asked = kernel_.version();
  volume_.note_request(thread);
  const mount::Status status = co_await volume_.status(inode->node(), thread);
  kernel_.cache_status(*inode, status, asked);
  co_return status;
}

Task<> SystemCalls::change_inode(InodeRef inode, mount::StatusChange change, mount::ThreadId thread) {
  const Semaphore::Held held = co_await inode->lock.take(kExclusive);
  volume_.note_request(thread);
  const mount::Status status = co_await volume_.change(inode->node(), change, thread);
  kernel_.cache_status(*inode, status, SimKernel::kNewest);
}

Task<> SystemCalls::close_abandoned(InodeRef inode, mount::HandleId handle) {
  co_await executor_.sleep(Duration::zero());  // the whole mount may be about to end
  if (!S_ISDIR(inode->status.mode)) (void)co_await volume_.flush(handle, handle).outcome();
  volume_.release(handle);
}

}  // namespace gfs::sim::mounts
