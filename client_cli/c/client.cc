// Clients, names, and whole calls on files and records.
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/log.h"
#include "base/trace/span.h"
#include "bus/address.h"
#include "bus/zmq/zmq_context.h"
#include "client_cli/c/calls.h"
#include "client_cli/client/record_writer.h"

using namespace gfs;  // the functions of the library have no namespace
using c::note;
using client::Filesystem;

namespace {

constexpr std::size_t kPiece = 1 << 20;

Result<client::Settings> settings_of(const char* masters, const gfs_options* given) {
  const auto variable = [](const char* name) {
    const char* value = std::getenv(name);
    return std::string(value == nullptr ? "" : value);
  };
  gfs_options options{};
  if (given != nullptr) {
    // A program may know fewer fields, or more: those must be 0.
    const auto* const bytes = reinterpret_cast<const unsigned char*>(given);
    const std::size_t known = std::min(given->size, sizeof(options));
    if (known < sizeof(options.size) ||
        std::any_of(bytes + known, bytes + given->size, [](auto one) { return one != 0; }))
      return fail(Code::invalid_argument, "the options are of another version: their size is {}", given->size);
    std::memcpy(&options, given, known);
  }
  client::Settings settings;
  const std::string typed = masters != nullptr ? masters : variable("GFS_MASTER");
  const Result<std::vector<bus::Address>> found = bus::master_addresses(typed);
  if (!found) return fail(Error(found.error()));
  settings.master = fmt::format("{}", fmt::join(*found, ","));
  std::string key = options.key != nullptr ? options.key : variable("GFS_KEY");
  Result<std::string> used = client::use_key(settings, std::move(key));
  if (!used) return fail(std::move(used));
  if (settings.master.empty())
    return fail(Code::invalid_argument, "no cluster was given: its masters, GFS_MASTER, or a key");
  Result<std::vector<bus::Address>> shadows = bus::master_addresses(options.shadows == nullptr ? "" : options.shadows);
  if (!shadows) return fail(std::move(shadows));
  settings.shadows = std::move(*shadows);
  settings.stale_ok = !settings.shadows.empty();
  if (options.timeout_ms > 0) settings.deadline = std::chrono::milliseconds(options.timeout_ms);
  settings.call_deadline = std::min(settings.call_deadline, settings.deadline);
  Result<trace::Settings> traces = trace::settings_from_environment();
  if (!traces) return fail(std::move(traces));
  settings.trace = std::move(*traces);
  return settings;
}

// Without descriptors the loop and ZeroMQ would end the process: a client needs this many until it talks to a master.
// Later it says so in its errors.
constexpr std::size_t kDescriptors = 16;

Result<> check_descriptors() {
  std::vector<int> tried;
  while (tried.size() < kDescriptors && (tried.empty() || tried.back() >= 0)) {
    tried.push_back(::eventfd(0, EFD_CLOEXEC));
  }
  const int why = errno;
  const bool enough = tried.back() >= 0;
  for (const int one : tried) {
    if (one >= 0) ::close(one);
  }
  if (enough) return {};
  return fail(Code::overloaded, "a client needs {} file descriptors, and this process has only {} left: {}",
              kDescriptors, tried.size() - 1, std::strerror(why));
}

// ZeroMQ starts its threads with the first socket: now, while there are descriptors.
Task<> start_bus() {
  const zmq::socket_t first(bus::shared_context(), zmq::socket_type::pair);
  co_return;
}

gfs_info shown(const client::FileInfo& info) {
  gfs_info out{};
  out.inode = info.inode.value;
  out.size = info.size;
  out.mtime_ns = info.mtime_ms * 1'000'000 + info.mtime_ns;
  out.mode = info.mode;
  out.uid = info.uid;
  out.gid = info.gid;
  out.type = static_cast<std::uint32_t>(info.type);
  out.replicas = info.replicas;
  return out;
}

Task<bus::List::Reply> page_of(Filesystem& filesystem, std::string path, std::string after) {
  bus::List::Reply page = co_await filesystem.list_page(path, after);
  if (page.entries.size() != 1 || page.entries.front().path != path) co_return page;
  // The master lists a file or link as itself.
  const Result<std::shared_ptr<client::File>> file = co_await filesystem.open(path, Filesystem::Open::read).outcome();
  if (file) co_await fail(Code::not_a_directory, "list {}: it is a file", path);
  if (file.error().code != Code::is_a_directory) co_await fail(Error(file.error()));
  page.entries = co_await filesystem.list(path);
  co_return page;
}

}  // namespace

const char* gfs_version(void) { return GFS_VERSION; }

gfs_client* gfs_connect(const char* masters, const gfs_options* options) {
  return c::guarded([&]() -> gfs_client* {
    log::set_level(log::Level::off);  // the terminal is the application's
    Result<client::Settings> settings = settings_of(masters, options);
    if (!settings) {
      note(std::move(settings).error());
      return nullptr;
    }
    if (Result<> room = check_descriptors(); !room) {
      note(std::move(room).error());
      return nullptr;
    }
    auto client = std::make_unique<gfs_client>(c::make_core(std::move(*settings)));
    const int started = c::result_of(client->core, [](Filesystem&) { return start_bus(); });
    return started == 0 ? client.release() : nullptr;
  });
}

void gfs_disconnect(gfs_client* client) { delete client; }

std::int64_t gfs_metrics(gfs_client* client, char* into, std::size_t size) {
  return c::guarded([&]() -> std::int64_t {
    Result<std::string> text = client->core->run<std::string>(
        [](Filesystem& filesystem) -> Task<std::string> { co_return filesystem.metrics(); });
    if (!text) return note(std::move(text).error());
    if (into != nullptr && size > 0) into[text->copy(into, size - 1)] = '\0';
    return std::ssize(*text);
  });
}

int gfs_stat(gfs_client* client, const char* path, gfs_info* info) {
  return c::guarded([&]() -> int {
    Result<std::string> name = c::text_of(path, "path");
    if (!name) return note(std::move(name).error());
    Result<client::FileInfo> found =
        client->core->run<client::FileInfo>([&](Filesystem& filesystem) { return filesystem.stat(*name); });
    if (!found) return note(std::move(found).error());
    if (info != nullptr) *info = shown(*found);
    return 0;
  });
}

int gfs_list(gfs_client* client, const char* path, gfs_each_entry each, void* context) {
  std::string after;
  for (bool more = true; more;) {
    bus::List::Reply page;
    const int code = c::guarded([&]() -> int {
      Result<std::string> name = c::text_of(path, "path");
      if (!name) return note(std::move(name).error());
      Result<bus::List::Reply> found = client->core->run<bus::List::Reply>(
          [&](Filesystem& filesystem) { return page_of(filesystem, *name, after); });
      if (!found) return note(std::move(found).error());
      page = std::move(*found);
      return 0;
    });
    if (code < 0) return code;
    // Not guarded: the application's function may throw, or end its thread, as Python does when the interpreter exits.
    for (const client::FileInfo& one : page.entries) {
      after = one.path.substr(one.path.rfind('/') + 1);
      const gfs_info info = shown(one);
      if (each(context, after.c_str(), &info) != 0) return 0;
    }
    more = page.more && !page.entries.empty();
  }
  return 0;
}

int gfs_mkdir(gfs_client* client, const char* path) {
  return c::guarded([&]() -> int {
    Result<std::string> name = c::text_of(path, "path");
    if (!name) return note(std::move(name).error());
    return c::result_of(
        client->core, [&](Filesystem& filesystem) -> Task<> { (void)co_await filesystem.make_directory(*name, true); });
  });
}

namespace {

int remove(gfs_client* client, const char* path, bool recursive) {
  Result<std::string> name = c::text_of(path, "path");
  if (!name) return note(std::move(name).error());
  return c::result_of(client->core,
                      [&](Filesystem& filesystem) -> Task<> { (void)co_await filesystem.remove(*name, recursive); });
}

}  // namespace

int gfs_remove(gfs_client* client, const char* path) { return remove(client, path, false); }
int gfs_remove_tree(gfs_client* client, const char* path) { return remove(client, path, true); }

int gfs_rename(gfs_client* client, const char* source, const char* target) {
  return c::guarded([&]() -> int {
    Result<std::string> from = c::text_of(source, "source"), to = c::text_of(target, "target");
    if (!from || !to) return note(std::move(!from ? from : to).error());
    return c::result_of(client->core,
                        [&](Filesystem& filesystem) -> Task<> { (void)co_await filesystem.rename(*from, *to, true); });
  });
}

int gfs_truncate(gfs_client* client, const char* path, std::uint64_t size) {
  return c::guarded([&]() -> int {
    Result<std::string> name = c::text_of(path, "path");
    if (!name) return note(std::move(name).error());
    return c::result_of(client->core,
                        [&](Filesystem& filesystem) -> Task<> { (void)co_await filesystem.truncate(*name, size); });
  });
}

namespace {

Task<> store_whole(Filesystem& filesystem, std::shared_ptr<c::Shared> shared, std::string path, std::size_t size,
                   c::Part part) {
  const c::Place place = co_await c::place_of(filesystem, std::move(path));
  if (size <= Filesystem::kSmallFile) {
    Filesystem::SmallFile small{place.path, part(0, size), place.how};
    co_await shared->puts.put(filesystem, std::move(small));
    co_return;
  }
  std::shared_ptr<client::File> file = co_await filesystem.begin_file(place.path);
  Result<> stored;
  for (std::size_t at = 0; stored && at < size; at += kPiece) {
    Bytes piece = part(at, std::min<std::size_t>(kPiece, size - at));
    stored = co_await file->append(std::move(piece)).outcome();
  }
  if (stored) {
    const Result<client::FileInfo> named = co_await filesystem.finish_file(file, place.path, place.how).outcome();
    if (!named) stored = fail(Error(named.error()));
  }
  if (!stored) (void)co_await filesystem.drop_file(file).outcome();
  co_await std::move(stored);
}

// One trace for all its steps.
Task<> put(Filesystem& filesystem, std::shared_ptr<c::Shared> shared, std::string path, std::size_t size,
           c::Part part) {
  return trace::within(trace::Span::operation("put"),
                       store_whole(filesystem, std::move(shared), std::move(path), size, std::move(part)));
}

Task<std::uint64_t> append(Filesystem& filesystem, std::shared_ptr<c::Shared> shared, std::string path,
                           std::string_view record) {
  client::RecordWriter writer(co_await shared->appenders->open(filesystem, std::move(path)));
  const client::Appended there = co_await writer.append(record);
  co_return there.offset;
}

}  // namespace

int gfs_put(gfs_client* client, const char* path, const void* from, std::size_t size) {
  return c::guarded([&]() -> int {
    Result<std::string> name = c::text_of(path, "path");
    if (!name) return note(std::move(name).error());
    return c::result_of(client->core, [&](Filesystem& filesystem) {
      return put(filesystem, client->shared, *name, size, [from](std::size_t at, std::size_t part) {
        return c::copied(static_cast<const char*>(from) + at, part);
      });
    });
  });
}

std::int64_t gfs_append(gfs_client* client, const char* path, const void* record, std::size_t size) {
  return c::guarded([&]() -> std::int64_t {
    Result<std::string> name = c::text_of(path, "path");
    if (!name) return note(std::move(name).error());
    return c::number_of<std::uint64_t>(client->core, [&](Filesystem& filesystem) {
      return append(filesystem, client->shared, *name, {static_cast<const char*>(record), size});
    });
  });
}

namespace {

Task<c::Returned> list(Filesystem& filesystem, std::string path) {
  c::Returned all;
  std::string after;
  for (bool more = true; more;) {
    const bus::List::Reply page = co_await page_of(filesystem, path, after);
    for (const client::FileInfo& one : page.entries) {
      after = one.path.substr(one.path.rfind('/') + 1);
      all.entries.emplace_back(after, shown(one));
    }
    more = page.more && !page.entries.empty();
  }
  co_return all;
}

Task<c::Returned> call(Filesystem& filesystem, int what, std::string path, std::string other, std::uint64_t number,
                       Bytes bytes, std::shared_ptr<c::Shared> shared) {
  c::Returned done;
  switch (what) {
    case GFS_CALL_STAT:
      done.entries.emplace_back("", shown(co_await filesystem.stat(path)));
      break;
    case GFS_CALL_LIST:
      done = co_await list(filesystem, path);
      break;
    case GFS_CALL_MKDIR:
      (void)co_await filesystem.make_directory(path, true);
      break;
    case GFS_CALL_REMOVE:
      (void)co_await filesystem.remove(path, false);
      break;
    case GFS_CALL_REMOVE_TREE:
      (void)co_await filesystem.remove(path, true);
      break;
    case GFS_CALL_RENAME:
      (void)co_await filesystem.rename(path, other, true);
      break;
    case GFS_CALL_TRUNCATE:
      (void)co_await filesystem.truncate(path, number);
      break;
    case GFS_CALL_PUT:
      co_await put(filesystem, shared, path, bytes.size(), c::parts_of(bytes));
      break;
    default:
      done.value = static_cast<std::int64_t>(co_await append(filesystem, shared, path, bytes.view()));
  }
  co_return done;
}

}  // namespace

c::Call c::call_of_client(const gfs_call& given) {
  if (given.what < GFS_CALL_STAT || given.what > GFS_CALL_APPEND) return {};
  const auto text = [](const char* one) { return std::string(one == nullptr ? "" : one); };
  auto* const client = static_cast<gfs_client*>(given.on);
  return {client->core, [what = given.what, path = text(given.path), other = text(given.other), number = given.offset,
                         bytes = copied(given.from, given.size), shared = client->shared](Filesystem& filesystem) {
            return call(filesystem, what, path, other, number, bytes, shared);
          }};
}
