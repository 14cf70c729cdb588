#include "master/state/objects/object_list.h"

#include <algorithm>

#include "base/mutant.h"
#include "master/state/expiry/expirable.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/xattrs.h"

namespace gfs::master {

namespace {

constexpr std::size_t kExaminedMax = 4096, kPageBytesMax = 512 << 10;

struct KeyedEntry {
  std::string key;  // the name, with a slash if it is a directory
  InodeId inode;
};

// Returns the entry with the lowest key that is not below `bound`.
std::optional<KeyedEntry> first_from(const Namespace& names, InodeId directory, std::string_view bound) {
  std::optional<KeyedEntry> best;
  const auto consider = [&](std::string_view name, InodeId inode) {
    if (inode.value == 0) return;
    std::string key(name);
    if (names.inode(inode)->type == FileType::directory) key += '/';
    if (key >= bound && (!best || key < best->key)) best = KeyedEntry{std::move(key), inode};
  };
  // The name of the directory "a" is below the bound "a.txt", but its key is not.
  const std::string_view start = bound.substr(0, kComponentMax);
  for (std::size_t size = 1; size <= start.size(); ++size) {
    if (size == start.size() || static_cast<unsigned char>(start[size]) <= '/')
      consider(start.substr(0, size), names.child(directory, start.substr(0, size)));
  }
  names.list(directory, start, [&](std::string_view name, InodeId inode) {
    if (best && (name > best->key || MUTANT("list_in_directory_order"))) return false;
    consider(name, inode);
    return true;
  });
  return best;
}

class ObjectLister {
 public:
  ObjectLister(const MasterState& state, const bus::ListObjects& ask)
      : state_(state), ask_(ask), from_(std::max(ask.from, ask.prefix)) {}

  // `base` is the key of the directory. Returns false once the page is complete.
  bool walk(InodeId directory, const std::string& base) {
    std::string bound = from_.starts_with(base) ? from_.substr(base.size()) : std::string();
    if (bound.contains('/')) bound.resize(bound.find('/') + 1);
    while (const std::optional<KeyedEntry> entry = first_from(state_.names(), directory, bound)) {
      bound = entry->key + '\0';
      const std::string key = base + entry->key;
      if (key >= from_ && !key.starts_with(ask_.prefix)) return false;
      if (key > from_ && is_full()) {
        page.next = key;
        return false;
      }
      ++examined_;
      if (is_own_entry(entry->key)) continue;
      const bool is_last_level =
          (ask_.shallow && key.size() > ask_.prefix.size()) || key.size() > bus::ListObjects::kKeyMax;
      const bool is_group = key.ends_with('/') && is_last_level;
      if (key >= from_) add(key, entry->inode, is_group);
      if (key.ends_with('/') && !is_group && !walk(entry->inode, key)) return false;
    }
    return true;
  }

  void walk_back(InodeId directory) {
    std::string last;
    state_.names().list_back(directory, ask_.from, [&](std::string_view name, InodeId inode) {
      if (is_full()) {
        page.next = last;
        return false;
      }
      ++examined_;
      last = name;
      const bool is_directory = state_.names().inode(inode)->type == FileType::directory;
      if (!is_own_entry(name)) add(is_directory ? last + '/' : last, inode, is_directory);
      return true;
    });
  }

  bus::ListObjects::Reply page;

 private:
  bool is_full() const {
    return examined_ >= kExaminedMax || bytes_ >= kPageBytesMax ||
           page.entries.size() >= std::clamp(ask_.limit, 1u, bus::ListObjects::kPageMax);
  }

  void add(const std::string& key, InodeId id, bool is_group) {
    const Inode& inode = *state_.names().inode(id);
    std::string description = find_xattr(state_.names(), id, bus::kObjectXattr);
    if (key.ends_with('/') ? !is_group && description.empty() : !inode.is_regular()) return;
    std::uint64_t size = inode.is_regular() ? inode.size : 0, begin = 0;
    if (inode.appends) {
      const bus::FileInfo log = state_.info(id, {});
      begin = log.begin;
      size = log.size;
      examined_ += inode.chunks;
    }
    bytes_ += key.size() + description.size();
    page.entries.push_back(
        {key, {id, inode.ctime_ns}, size, inode.mtime, std::move(description), state_.epoch(), begin});
  }

  const MasterState& state_;
  const bus::ListObjects& ask_;
  const std::string from_;
  std::size_t examined_ = 0, bytes_ = 0;
};

}  // namespace

Result<InodeId> find_top(const Namespace& names, std::string_view path) {
  Result<InodeId> top = names.find(path);
  if (top ? names.inode(*top)->type == FileType::directory : top.error().code != Code::not_a_directory) return top;
  return fail(Code::not_found, "there is no directory {}", path);
}

Result<bus::ListObjects::Reply> list_objects(const MasterState& state, const bus::ListObjects& ask) {
  if (std::max(ask.prefix.size(), ask.from.size()) > kPathMax)
    return fail(Code::invalid_argument, "a prefix or a marker has at most {} bytes", kPathMax);
  if (ask.descending && (!ask.shallow || !ask.prefix.empty()))
    return fail(Code::invalid_argument, "a descending list must be shallow, and cannot have a prefix");
  Result<InodeId> top = find_top(state.names(), ask.top);
  if (!top) return fail(std::move(top));
  ObjectLister lister(state, ask);
  lister.page.descending = ask.descending;
  if (ask.descending) {
    lister.walk_back(*top);
  } else {
    (void)lister.walk(*top, {});
  }
  return std::move(lister.page);
}

Result<bus::ListObjects::Reply> list_own_directory(const MasterState& state, bus::ListObjects ask,
                                                   std::string_view own) {
  const std::string name(own.substr(own.rfind('/') + 1)), key = name + "/";
  if (!ask.shallow || join_path(ask.top, name) != own || ask.prefix.contains('/'))
    return fail(Code::not_allowed, "{}: this key is only for what is in {}", ask.top, own);
  if (ask.descending) {
    ask.from = ask.from.empty() ? name + '\0' : std::min(ask.from, name + '\0');
  } else {
    ask.from = std::max(ask.from, key);
  }
  ask.limit = 1;
  Result<bus::ListObjects::Reply> page = list_objects(state, ask);
  if (!page) return page;
  std::erase_if(page->entries, [&key](const bus::ListObjects::Entry& entry) { return entry.key != key; });
  page->next.clear();
  return page;
}

}  // namespace gfs::master
