// The namespace: entries, directories, links and attributes.
#include "client_cli/c/calls.h"

using namespace gfs;  // the functions of the library have no namespace
using c::Arguments;
using c::Returned;
using client::FileInfo;
using client::Filesystem;
using client::FileType;

gfs_info c::shown(const FileInfo& info) {
  gfs_info out{};
  out.inode = info.inode.value;
  out.size = info.size;
  out.mtime_ns = info.mtime_ms * 1'000'000 + info.mtime_ns;
  out.mode = info.mode;
  out.uid = info.uid;
  out.gid = info.gid;
  out.type = static_cast<std::uint32_t>(info.type);
  out.replicas = info.replicas;
  out.begin = info.begin;
  return out;
}

Result<> c::check_truncation(const FileInfo& file, std::uint64_t size) {
  if (file.begin == 0 || size == 0 || size >= file.size) return {};
  return fail(
      Code::refused,
      "the first {} bytes of {} have expired, and the size counts them too, so a size of {} cuts off the newest "
      "{} bytes; if that is intended, use `gfs-cli truncate --force`",
      file.begin, file.path, size, file.size - size);
}

namespace {

Task<bus::List::Reply> page_of(Filesystem& filesystem, std::string path, std::string after) {
  bus::List::Reply page = co_await filesystem.list_page(path, after);
  // The master lists a file or link as itself, and reports nothing for it on a later page.
  const bool doubtful = after.empty() ? page.entries.size() == 1 : page.entries.empty();
  if (!doubtful) co_return page;
  const std::string real = co_await filesystem.real_path(path, false);
  if (real != path) page = co_await filesystem.list_page(real, after);
  if (page.entries.size() == 1 && page.entries.front().path == real)
    co_await fail(Code::not_a_directory, "list {}: it is a file", path);
  co_return page;
}

Task<Returned> list(Filesystem& filesystem, Arguments given) {
  const std::string path = co_await given.path();
  Returned all;
  std::string after;
  for (bool more = true; more;) {
    const bus::List::Reply page = co_await page_of(filesystem, path, after);
    for (const FileInfo& one : page.entries) {
      after = one.path.substr(one.path.rfind('/') + 1);
      all.entries.emplace_back(after, c::shown(one));
    }
    more = page.more && !page.entries.empty();
  }
  co_return all;
}

template <bool kFollow>
Task<Returned> describe(Filesystem& filesystem, Arguments given) {
  FileInfo info = co_await filesystem.stat(co_await given.path());
  if (kFollow && info.type == FileType::link) {
    std::string real = co_await filesystem.real_path(info.path, false);
    info = co_await filesystem.stat(std::move(real));
  }
  Returned done;
  done.entries.emplace_back("", c::shown(info));
  co_return done;
}

Task<Returned> make_directories(Filesystem& filesystem, Arguments given) {
  const std::string path = co_await given.path();
  Result<FileInfo> made = co_await filesystem.make_directory(path, true).outcome();
  if (!made && (made.error().code == Code::already_exists || made.error().code == Code::not_a_directory)) {
    // A link to a directory counts as that directory.
    const Result<Returned> there = co_await describe<true>(filesystem, given).outcome();
    if (there && there->entries.front().second.type == GFS_DIRECTORY) co_return Returned{};
  }
  (void)co_await std::move(made);
  co_return Returned{};
}

Task<Returned> make_directory(Filesystem& filesystem, Arguments given) {
  (void)co_await filesystem.make_directory(co_await given.path());
  co_return Returned{};
}

template <bool kRecursive>
Task<Returned> remove_entry(Filesystem& filesystem, Arguments given) {
  (void)co_await filesystem.remove(co_await given.path(), kRecursive);
  co_return Returned{};
}

Task<Returned> remove_directory(Filesystem& filesystem, Arguments given) {
  const FileInfo there = co_await filesystem.stat_at_master(co_await given.path());
  if (there.type != FileType::directory) co_await fail(Code::not_a_directory, "{} is not a directory", there.path);
  (void)co_await filesystem.remove(there.path);
  co_return Returned{};
}

template <bool kReplace>
Task<Returned> rename_entry(Filesystem& filesystem, Arguments given) {
  std::string source = co_await given.path();
  (void)co_await filesystem.rename(std::move(source), co_await given.other("target"), kReplace);
  co_return Returned{};
}

Task<Returned> truncate_path(Filesystem& filesystem, Arguments given) {
  std::string path = co_await filesystem.real_path(co_await given.path(), true);
  if (given.offset > 0) {
    FileInfo file = co_await filesystem.stat_at_master(path);
    if (file.begin > 0 && given.offset >= file.size) file = co_await filesystem.stat(path);
    co_await c::check_truncation(file, given.offset);
  }
  (void)co_await filesystem.truncate(std::move(path), given.offset);
  co_return Returned{};
}

Task<Returned> make_link(Filesystem& filesystem, Arguments given) {
  std::string path = co_await given.path();
  (void)co_await filesystem.make_link(std::move(path), co_await given.other("target"), Filesystem::Finish());
  co_return Returned{};
}

Task<Returned> read_link(Filesystem& filesystem, Arguments given) {
  const FileInfo link = co_await filesystem.stat(co_await given.path());
  if (link.type != FileType::link) co_await fail(Code::invalid_argument, "{} is not a symbolic link", link.path);
  co_return Returned{.value = std::ssize(link.target), .bytes = Bytes::of(link.target)};
}

Task<Returned> set_attributes(Filesystem& filesystem, Arguments given) {
  constexpr std::int64_t kMillion = 1'000'000;
  co_await c::check_flags(given.flags, GFS_NO_FOLLOW);
  const gfs_attributes wanted = co_await given.from<gfs_attributes>("the attributes");
  bus::Attributes attributes{.mode = wanted.mode, .uid = wanted.uid, .gid = wanted.gid};
  if (wanted.mtime_ns != INT64_MIN) {
    const std::int64_t rest = wanted.mtime_ns % kMillion;  // negative before 1970
    attributes.mtime_ms = wanted.mtime_ns / kMillion - (rest < 0 ? 1 : 0);
    attributes.mtime_ns = static_cast<std::uint32_t>(rest < 0 ? rest + kMillion : rest);
  }
  std::string path = co_await given.path();
  if ((given.flags & GFS_NO_FOLLOW) == 0) path = co_await filesystem.real_path(path, true);
  (void)co_await filesystem.set_attributes(std::move(path), attributes);
  co_return Returned{};
}

int stat_by(gfs_function what, gfs_client* client, const char* path, gfs_info* info) {
  Returned found;
  const std::int64_t code = c::run({.on = client, .path = path, .what = what}, &found);
  if (code == 0 && info != nullptr) *info = found.entries.front().second;
  return static_cast<int>(code);
}

int on_path(gfs_function what, gfs_client* client, const char* path, const char* other = nullptr) {
  return c::run_for_code({.on = client, .path = path, .other = other, .what = what});
}

}  // namespace

c::Call c::call_of_names(const gfs_call& call) {
  switch (call.what) {
    case GFS_CALL_STAT:
      return call_with(describe<false>, call);
    case GFS_CALL_STAT_FOLLOW:
      return call_with(describe<true>, call);
    case GFS_CALL_LIST:
      return call_with(list, call);
    case GFS_CALL_MKDIR:
      return call_with(make_directories, call);
    case GFS_CALL_MKDIR_NEW:
      return call_with(make_directory, call);
    case GFS_CALL_REMOVE:
      return call_with(remove_entry<false>, call);
    case GFS_CALL_REMOVE_TREE:
      return call_with(remove_entry<true>, call);
    case GFS_CALL_RMDIR:
      return call_with(remove_directory, call);
    case GFS_CALL_RENAME:
      return call_with(rename_entry<true>, call);
    case GFS_CALL_RENAME_NEW:
      return call_with(rename_entry<false>, call);
    case GFS_CALL_TRUNCATE:
      return call_with(truncate_path, call);
    case GFS_CALL_SYMLINK:
      return call_with(make_link, call);
    case GFS_CALL_READLINK:
      return call_with(read_link, call);
    case GFS_CALL_SET_ATTRIBUTES:
      return call_with(set_attributes, call, sizeof(gfs_attributes));
    default:
      return {};
  }
}

int gfs_stat(gfs_client* client, const char* path, gfs_info* info) {
  return stat_by(GFS_CALL_STAT, client, path, info);
}
int gfs_stat_follow(gfs_client* client, const char* path, gfs_info* info) {
  return stat_by(GFS_CALL_STAT_FOLLOW, client, path, info);
}

int gfs_list(gfs_client* client, const char* path, gfs_each_entry each, void* context) {
  std::string after;
  for (bool more = true; more;) {
    bus::List::Reply page;
    const int code = c::guarded([&]() -> int {
      Result<std::string> name = c::text_of(path, "path");
      if (!name) return c::note(std::move(name).error());
      Result<bus::List::Reply> found = client->core->run<bus::List::Reply>(
          [&](Filesystem& filesystem) { return page_of(filesystem, *name, after); });
      if (!found) return c::note(std::move(found).error());
      page = std::move(*found);
      return 0;
    });
    if (code < 0) return code;
    // Not guarded: the application's function may throw, or end its thread, as Python does when the interpreter exits.
    for (const FileInfo& one : page.entries) {
      after = one.path.substr(one.path.rfind('/') + 1);
      const gfs_info info = c::shown(one);
      if (each(context, after.c_str(), &info) != 0) return 0;
    }
    more = page.more && !page.entries.empty();
  }
  return 0;
}

int gfs_mkdir(gfs_client* client, const char* path) { return on_path(GFS_CALL_MKDIR, client, path); }
int gfs_mkdir_new(gfs_client* client, const char* path) { return on_path(GFS_CALL_MKDIR_NEW, client, path); }
int gfs_rmdir(gfs_client* client, const char* path) { return on_path(GFS_CALL_RMDIR, client, path); }
int gfs_remove(gfs_client* client, const char* path) { return on_path(GFS_CALL_REMOVE, client, path); }
int gfs_remove_tree(gfs_client* client, const char* path) { return on_path(GFS_CALL_REMOVE_TREE, client, path); }

int gfs_rename(gfs_client* client, const char* source, const char* target) {
  return on_path(GFS_CALL_RENAME, client, source, target);
}

int gfs_rename_new(gfs_client* client, const char* source, const char* target) {
  return on_path(GFS_CALL_RENAME_NEW, client, source, target);
}

int gfs_truncate(gfs_client* client, const char* path, std::uint64_t size) {
  return c::run_for_code({.on = client, .path = path, .offset = size, .what = GFS_CALL_TRUNCATE});
}

int gfs_symlink(gfs_client* client, const char* target, const char* path) {
  return on_path(GFS_CALL_SYMLINK, client, path, target);
}

std::int64_t gfs_readlink(gfs_client* client, const char* path, char* into, std::size_t size) {
  Returned link;
  const std::int64_t length = c::run({.on = client, .path = path, .what = GFS_CALL_READLINK}, &link);
  if (length >= 0 && into != nullptr && size > 0) into[link.bytes.view().copy(into, size - 1)] = '\0';
  return length;
}

int gfs_set_attributes(gfs_client* client, const char* path, const gfs_attributes* attributes, int flags) {
  return c::run_for_code(
      {.on = client, .path = path, .from = attributes, .what = GFS_CALL_SET_ATTRIBUTES, .how = flags});
}

int gfs_chmod(gfs_client* client, const char* path, std::int64_t mode) {
  const gfs_attributes attributes{.mode = mode, .uid = -1, .gid = -1, .mtime_ns = INT64_MIN};
  return gfs_set_attributes(client, path, &attributes, 0);
}

int gfs_chown(gfs_client* client, const char* path, std::int64_t uid, std::int64_t gid) {
  const gfs_attributes attributes{.mode = -1, .uid = uid, .gid = gid, .mtime_ns = INT64_MIN};
  return gfs_set_attributes(client, path, &attributes, 0);
}

int gfs_utime(gfs_client* client, const char* path, std::int64_t mtime_ns) {
  const gfs_attributes attributes{.mode = -1, .uid = -1, .gid = -1, .mtime_ns = mtime_ns};
  return gfs_set_attributes(client, path, &attributes, 0);
}
