// Whole files that appear atomically: gfs_put() and gfs_put_many().
#include <algorithm>
#include <map>
#include <utility>

#include "base/trace/span.h"
#include "client_cli/c/calls.h"
#include "client_cli/c/library_host.h"
#include "client_cli/client/cluster/retry_policy.h"
#include "client_cli/client/special_files.h"
#include "client_cli/client/whole/upload.h"
#include "client_cli/transfer/jobs.h"
#include "client_cli/transfer/paths.h"
#include "client_cli/transfer/target/target.h"
#include "client_cli/transfer/transfer.h"

using namespace gfs;  // the functions of the library have no namespace
using c::Arguments;
using c::Returned;
using client::FileInfo;
using client::Filesystem;
using client::FileType;

namespace {

// Nothing: the path is free.
Task<std::optional<FileInfo>> look_at(Filesystem& filesystem, std::string path) {
  Result<FileInfo> there = co_await filesystem.stat_at_master(std::move(path)).outcome();
  if (!there && there.error().code == Code::not_found) co_return std::nullopt;
  co_return co_await std::move(there);
}

}  // namespace

Result<c::Place> c::place_at(std::string path, const std::optional<FileInfo>& there) {
  if (!there) return Place{std::move(path), {.replace = true, .attributes = {}}};
  if (there->type == FileType::directory) return fail(Code::is_a_directory, "open {}: it is a directory", path);
  if (Result<> plain = client::refuse_special(*there); !plain) return fail(std::move(plain));
  return Place{there->path,
               {.replace = true, .attributes = {.mode = there->mode, .uid = there->uid, .gid = there->gid}},
               there->inode,
               ContentMark::of(*there),
               there->appends || there->incomplete};
}

Task<c::Place> c::place_of(Filesystem& filesystem, std::string path) {
  std::optional<FileInfo> there = co_await look_at(filesystem, path);
  if (there && there->type == FileType::link) {
    path = co_await filesystem.real_path(path, true);
    there = co_await look_at(filesystem, path);
  }
  co_return co_await place_at(std::move(path), there);
}

namespace {

Task<> store_large(Filesystem& filesystem, c::Place place, std::size_t size, c::Part part) {
  client::Upload upload(filesystem, place.path, place.how);
  Result<> stored;
  for (std::size_t at = 0; stored && at < size; at += transfer::kPiece) {
    Bytes piece = part(at, std::min(transfer::kPiece, size - at));
    stored = co_await upload.append(std::move(piece)).outcome();
  }
  if (!stored) co_await upload.drop();
  co_await std::move(stored);
  (void)co_await upload.finish();
}

Task<> store_whole(Filesystem& filesystem, std::shared_ptr<c::Shared> shared, std::string path, std::size_t size,
                   c::Part part) {
  const c::Place place = co_await c::place_of(filesystem, std::move(path));
  if (size > Filesystem::kSmallFile) {
    co_await store_large(filesystem, place, size, std::move(part));
    co_return;
  }
  Filesystem::SmallFile small{place.path, part(0, size), place.how};
  co_await shared->puts.put(filesystem, std::move(small));
}

// One trace for all its steps.
Task<> put(Filesystem& filesystem, std::shared_ptr<c::Shared> shared, std::string path, std::size_t size,
           c::Part part) {
  return trace::within(trace::Span::operation("put"),
                       store_whole(filesystem, std::move(shared), std::move(path), size, std::move(part)));
}

Task<Returned> put_call(Filesystem& filesystem, Arguments given) {
  std::string path = co_await given.path();
  co_await put(filesystem, given.shared, std::move(path), given.bytes.size(), c::parts_of(given.bytes));
  co_return Returned{};
}

struct Item {
  c::Place place;
  std::optional<std::string> local;
  std::size_t size = 0;
  c::Part part;                    // unless it is local
  std::optional<Result<>> result;  // nothing while it is to be stored
};

// One call of gfs_put_many(). It finds the place of each item, with one request for a whole directory where that is
// possible, and then stores the small items in groups and the large ones separately.
class ManyPuts {
 public:
  ManyPuts(std::vector<Item>& items, int flags) : items_(items), flags_(flags) {}

  Task<> store(Filesystem& filesystem) {
    std::map<std::string, Group> by_directory;
    for (Item& item : items_) {
      if (!item.result) by_directory[transfer::parent_of(item.place.path)].push_back(&item);
    }
    const std::vector<std::pair<std::string, Group>> directories(by_directory.begin(), by_directory.end());
    const auto place = [&](std::size_t i) {
      return place_group(filesystem, directories[i].first, directories[i].second);
    };
    co_await transfer::for_each(directories.size(), transfer::kInFlight, place);
    const auto look_up = [&](std::size_t i) { return place_alone(filesystem, unknown_[i]); };
    co_await transfer::for_each(unknown_.size(), kLookupsAtOnce, look_up);
    drop_repeated_paths();
    const std::vector<Group> all = groups();
    const auto store_one = [&](std::size_t i) { return store_group(filesystem, all[i]); };
    if (all.size() > 1 && !co_await passes_restore_check(filesystem)) co_return;
    co_await transfer::for_each(all.size(), kGroupsAtOnce, store_one);
    if (all.size() > 1) (void)co_await passes_restore_check(filesystem);
  }

 private:
  using Group = std::vector<Item*>;

  static constexpr std::size_t kLookupsAtOnce = 64, kGroupsAtOnce = 8;
  static constexpr std::size_t kListedFrom = 8;  // items in one directory
  static constexpr std::uint64_t kGroupBytes = 4 << 20;

  static void fail_all(const Group& group, const Error& error) {
    for (Item* item : group) item->result = fail(Error(error));
  }

  // If it fails, so do all items. An outage that has already ended the call is not awaited again.
  Task<bool> passes_restore_check(Filesystem& filesystem) {
    Executor& executor = filesystem.executor();
    Task<> check = unavailable_ ? with_deadline(executor, executor.now() + 5s, "", restore_check_.run(filesystem))
                                : restore_check_.run(filesystem);
    const Result<> intact = co_await std::move(check).outcome();
    if (intact || (unavailable_ && intact.error().code != Code::io_error)) co_return true;
    for (Item& item : items_) {
      if (!item.result || *item.result) item.result = intact;
    }
    co_return false;
  }

  Task<> place_group(Filesystem& filesystem, std::string directory, Group group) {
    const Result<> placed = co_await try_place_group(filesystem, std::move(directory), group).outcome();
    if (!placed) fail_all(group, placed.error());
  }

  Task<> try_place_group(Filesystem& filesystem, std::string directory, Group group) {
    directory = co_await filesystem.real_path(directory, true);
    for (Item* item : group) item->place.path = transfer::join(directory, transfer::base_name(item->place.path));
    const bool missing = (flags_ & GFS_PARENTS) != 0 && !co_await look_at(filesystem, directory);
    if (missing) (void)co_await filesystem.make_directory(directory, true);
    if ((flags_ & GFS_NO_REPLACE) != 0) co_return;
    bus::List::Reply page{.more = !missing};
    if (!missing && group.size() >= kListedFrom) page = co_await filesystem.list_page(directory);
    for (Item* item : group) {
      const auto found = std::ranges::lower_bound(page.entries, item->place.path, {}, &FileInfo::path);
      const bool listed = found != page.entries.end() && found->path == item->place.path;
      if (listed ? found->type == FileType::link : page.more) {
        unknown_.push_back(item);
      } else {
        set_place(*item, c::place_at(item->place.path, listed ? std::optional(*found) : std::nullopt));
      }
    }
  }

  Task<> place_alone(Filesystem& filesystem, Item* item) {
    if (unavailable_) {
      item->result = fail(Error(*unavailable_));
      co_return;
    }
    set_place(*item, co_await c::place_of(filesystem, item->place.path).outcome());
  }

  void set_place(Item& item, Result<c::Place> place) {
    if (place) {
      item.place = std::move(*place);
    } else {
      finish(item, fail(std::move(place)));
    }
  }

  // After one timeout the remaining items fail without waiting for their own.
  void finish(Item& item, Result<> result) {
    if (!result && client::is_temporary(result.error().code))
      unavailable_ = Error{Code::unavailable, "the file was not stored: " + result.error().message, {}};
    item.result = std::move(result);
  }

  // Groups are stored concurrently, so the order of two items for one file must be decided here.
  void drop_repeated_paths() {
    std::map<std::string_view, Item*> stored;
    for (Item& item : items_) {
      if (item.result) continue;
      Item*& earlier = stored[item.place.path];
      if (earlier != nullptr && (flags_ & GFS_NO_REPLACE) != 0) {
        item.result = fail(Code::already_exists, "{} exists", item.place.path);
        continue;
      }
      if (earlier != nullptr) earlier->result.emplace();
      earlier = &item;
    }
  }

  std::vector<Group> groups() const {
    std::vector<Group> all;
    Group small;
    std::uint64_t bytes = 0;
    for (Item& item : items_) {
      if (item.result) continue;
      if (item.size > Filesystem::kSmallFile) {
        all.push_back({&item});
        continue;
      }
      if (small.size() == Filesystem::kStoredAtOnce || bytes + item.size > kGroupBytes) {
        all.push_back(std::exchange(small, {}));
        bytes = 0;
      }
      small.push_back(&item);
      bytes += item.size;
    }
    if (!small.empty()) all.push_back(std::move(small));
    return all;
  }

  Task<> store_group(Filesystem& filesystem, Group group) {
    if (unavailable_) {
      fail_all(group, *unavailable_);
    } else if (group.front()->size > Filesystem::kSmallFile) {
      finish(*group.front(), co_await store_alone(filesystem, *group.front()).outcome());
    } else {
      co_await store_together(filesystem, std::move(group));
    }
  }

  Task<> store_alone(Filesystem& filesystem, const Item& item) {
    if (!item.local) {
      co_await store_large(filesystem, item.place, item.size, item.part);
      co_return;
    }
    const std::unique_ptr<transfer::Target> target = transfer::cluster_target(filesystem, "");
    const transfer::NewFile::Settings to{item.place.path, item.place.how.replace};
    const transfer::Moved moved = co_await transfer::copy_local(*item.local, true, *target, to, progress_);
    if (!moved.doubt.empty()) co_await fail(Code::conflict, "{} {}", *item.local, moved.doubt);
  }

  static Result<transfer::SmallSource> read_small(const Item& item) {
    if (item.local) return transfer::read_small({.from = *item.local, .to = item.place.path}, item.place.how.replace);
    return transfer::SmallSource{{item.place.path, item.part(0, item.size), item.place.how}};
  }

  Task<> store_together(Filesystem& filesystem, Group group) {
    std::vector<Filesystem::SmallFile> files;
    std::vector<std::pair<Item*, std::string>> sent;  // with the doubt about each
    for (Item* item : group) {
      Result<transfer::SmallSource> source = read_small(*item);
      if (!source) {
        item->result = fail(std::move(source));
        continue;
      }
      files.push_back(std::move(source->file));
      sent.emplace_back(item, std::move(source->doubt));
    }
    Result<std::vector<Result<>>> stored = co_await filesystem.store_small(std::move(files)).outcome();
    for (std::size_t i = 0; i < sent.size(); ++i) {
      Result<> result = stored ? std::move((*stored)[i]) : Result<>(fail(Error(stored.error())));
      if (result && !sent[i].second.empty()) result = fail(Code::conflict, "{}", sent[i].second);
      finish(*sent[i].first, std::move(result));
    }
  }

  std::vector<Item>& items_;
  const int flags_;
  Group unknown_;  // items that need their own lookup
  std::optional<Error> unavailable_;
  transfer::RestoreCheck restore_check_;
  transfer::ProgressSink progress_;
};

// `borrows`: the caller keeps the data until the call ends.
Item item_of(const gfs_item& given, bool borrows) {
  Item item{.size = given.size};
  const std::string_view path = given.path == nullptr ? "" : given.path;
  item.place.path = path;
  if (Result<> unused = c::check_reserved(given.reserved, "an item"); !unused) {
    item.result = std::move(unused);
  } else if (!path.starts_with('/') || path.ends_with('/')) {
    item.result = fail(Code::invalid_argument, "\"{}\" is not the absolute path of a file", path);
  } else if (given.local != nullptr) {
    item.local = given.local;
  } else if (given.from == nullptr && given.size > 0) {
    item.result = fail(Code::invalid_argument, "the data of {} is missing", path);
  } else {
    item.part = borrows ? c::copies_of(given.from) : c::parts_of(c::copied(given.from, given.size));
  }
  return item;
}

Returned put_many(const c::Core& core, std::vector<Item>& items, int flags, const std::atomic<bool>& cancelled) {
  Result<> ran = c::check_flags(flags, GFS_NO_REPLACE | GFS_PARENTS);
  for (Item& item : items) {
    if (!ran || cancelled || !item.local) continue;
    const Result<transfer::Node> node = transfer::local_node(*item.local, true);
    if (!node) item.result = fail(Error(node.error()));
    if (node) item.size = node->size;
  }
  ManyPuts puts(items, flags);
  c::LibraryHost host(core, cancelled);
  if (ran) ran = host.run<void>([&puts](Filesystem& filesystem) { return puts.store(filesystem); });
  Returned done;
  if (!ran) done.failure = ran.error();
  const auto codes = std::make_shared<std::vector<int>>();
  for (const Item& item : items) {
    const Result<>& result = item.result ? *item.result : ran;
    codes->push_back(result ? 0 : -static_cast<int>(result.error().code));
    if (!result && !done.failure) done.failure = result.error();
  }
  done.structs = {codes, codes->data()};
  return done;
}

std::vector<Item> items_of(const gfs_item* given, std::size_t count, bool borrows) {
  std::vector<Item> items;
  for (std::size_t i = 0; i < count; ++i) items.push_back(item_of(given == nullptr ? gfs_item{} : given[i], borrows));
  return items;
}

}  // namespace

c::Call c::call_of_puts(const gfs_call& call) {
  if (call.what == GFS_CALL_PUT) return call_with(put_call, call, call.size);
  if (call.what != GFS_CALL_PUT_MANY) return {};
  const Core& core = static_cast<gfs_client*>(call.on)->core;
  auto work = [core, items = items_of(static_cast<const gfs_item*>(call.from), call.size, false), flags = call.how](
                  const std::atomic<bool>& cancelled) mutable { return put_many(core, items, flags, cancelled); };
  return {.core = core, .long_work = std::move(work)};
}

int gfs_put(gfs_client* client, const char* path, const void* from, std::size_t size) {
  return c::guarded([&]() -> int {
    Result<std::string> name = c::text_of(path, "path");
    if (!name) return c::note(std::move(name).error());
    return c::result_of(client->core, [&](Filesystem& filesystem) {
      return put(filesystem, client->shared, *name, size, c::copies_of(from));
    });
  });
}

int gfs_put_many(gfs_client* client, const gfs_item* items, std::size_t count, int flags, int* codes) {
  return c::guarded([&]() -> int {
    std::vector<Item> all = items_of(items, count, true);
    const std::atomic<bool> never = false;
    Returned done = put_many(client->core, all, flags, never);
    if (codes != nullptr) std::copy_n(static_cast<const int*>(done.structs.get()), count, codes);
    return done.failure ? c::note(std::move(*done.failure)) : 0;
  });
}
