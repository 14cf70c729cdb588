// gfs.hpp: a C++17 wrapper for gfs.h, with RAII handles, standard strings, and exceptions instead of error codes.
//
//   gfs::Client gfs("tcp://10.0.0.1:7500");
//   gfs.append("/logs/today", "hello");
//   for (const std::string& name : gfs.list("/logs")) std::cout << name << '\n';
//
//   gfs::Stream queue = gfs.consume("/queue", "workers");
//   while (std::optional<gfs::Message> next = queue.next()) {
//     work(next->data);
//     queue.done(*next);
//   }
//
// The rules in gfs.h for threads, signals and fork() apply. The wrapper is header-only, so its ABI is that of gfs.h.
#ifndef GFS_HPP
#define GFS_HPP

#include <gfs.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace gfs {
inline namespace c1 {

class Error : public std::runtime_error {
 public:
  explicit Error(const gfs_error& error)
      : std::runtime_error(error.text),
        code_(static_cast<gfs_code>(error.code)),
        outcome_(static_cast<gfs_outcome>(error.outcome)),
        name_(error.name) {
    for (std::size_t i = 0; i < error.reasons_count; ++i)
      reasons_.emplace_back(error.reasons[i].server, error.reasons[i].reason);
  }

  gfs_code code() const { return code_; }
  // Returns true if the operation may have taken effect despite the error.
  bool may_have_happened() const { return outcome_ == GFS_MAY_HAVE_HAPPENED; }
  const std::string& name() const { return name_; }
  // Returns the steps that failed, as pairs of server and reason.
  const std::vector<std::pair<std::string, std::string>>& reasons() const { return reasons_; }

 private:
  gfs_code code_;
  gfs_outcome outcome_;
  std::string name_;
  std::vector<std::pair<std::string, std::string>> reasons_;
};

// Returns the result of a gfs.h function, or throws Error if the function failed.
template <class T>
T check(T result) {
  if constexpr (std::is_pointer_v<T>) {
    if (result == nullptr) throw Error(*gfs_last_error());
  } else {
    if (result < 0) throw Error(*gfs_last_error());
  }
  return result;
}

struct Info : gfs_info {
  bool is_directory() const { return type == GFS_DIRECTORY; }
  bool is_link() const { return type == GFS_LINK; }
};

struct Message {
  std::uint64_t id = 0;
  gfs_what what = GFS_RECORD;
  std::string data;  // the record, or all fields of the event as JSON
  std::uint64_t offset = 0, after = 0, missed = 0;
  std::uint32_t tries = 0;
  std::string kind, path, position;  // events only, but a job of a directory has the path of its file
  std::chrono::milliseconds time{};  // since the Unix epoch. Of a consumed record: a RecordId::since for `job`
  std::string job;                   // consumed records only: a UUID that is the same in every attempt
};

// One file for Client::put_many(). Its contents are those of the file `local` or, if that is empty, `data`.
struct Item {
  std::string path;
  std::string_view data;
  std::string local = {};
};

// The id of a record, with which a retry appends nothing. gfs_record describes the fields.
struct RecordId {
  std::string writer;
  std::uint64_t sequence = 1;
  std::chrono::milliseconds since{};
};

// gfs_stream_options describes the fields of these three structs. Zero and "" are the defaults.
struct FollowOptions {
  int flags = 0;  // GFS_TO_END, GFS_WAIT_FOR_FILE, GFS_REPORT_OUTAGES, GFS_REPORT_UNFRAMED
};
struct ConsumeOptions {
  std::string dead_letter = {};
  std::uint32_t max_tries = 0;
  std::chrono::milliseconds delay{}, max_delay{}, lease{};
  int flags = 0;           // those that gfs_stream_options lists for consume
  std::string match = {};  // directories: a shell pattern for the names of the files that are jobs
  std::string start = {};  // directories: "beginning" (default) or "now", for a new group
  std::vector<std::string> matches = {}, exclude = {};
  std::chrono::milliseconds settle{};
};
struct WatchOptions {
  std::string start = {};
  std::vector<std::string> kinds = {};
  int flags = 0;  // GFS_TO_END, GFS_REPORT_OUTAGES, GFS_LIVE
};

// These are the structs of gfs.h with the same names, but they own their strings.
struct Cursor {
  std::string name, position;
  std::chrono::milliseconds moved;
  bool lapsed;
};
struct Group {
  std::string path, name;
  std::uint64_t delivered, pending;
};
struct Snapshot {
  std::string name, source;
  std::chrono::milliseconds time;
  std::uint64_t files, directories, bytes;
};
struct Replica {
  std::string server, address, state;
  bool primary;
};
struct Chunk {
  std::uint64_t offset, length, handle, version;
  std::vector<Replica> replicas;
};
struct Machine {
  std::string name, host, rack;
};
struct Split {
  std::string token, path;
  std::uint64_t offset, length;
  std::vector<Machine> machines;
};
struct Cluster {
  std::string id, health, codes;
  std::uint64_t capacity, used, free, files, directories, chunk_size;
  std::uint64_t servers_up, servers_suspect, servers_lost, chunks, chunks_under_replicated, chunks_lost;
};

// A change of a policy, in which every field starts as GFS_UNCHANGED.
struct PolicyChange : gfs_policy {
  PolicyChange() : gfs_policy GFS_POLICY_UNCHANGED {}
};

namespace detail {

inline const char* or_null(const std::string& text) { return text.empty() ? nullptr : text.c_str(); }

inline std::vector<const char*> null_terminated(const std::vector<std::string>& texts) {
  std::vector<const char*> list(texts.size() + 1);
  for (std::size_t i = 0; i < texts.size(); ++i) list[i] = texts[i].c_str();
  return list;
}

inline std::uint32_t milliseconds_of(std::chrono::milliseconds time) {
  if (time.count() < 0) throw std::invalid_argument("a time must not be negative");
  return static_cast<std::uint32_t>(std::min<std::int64_t>(time.count(), UINT32_MAX));
}

inline gfs_stream_options stream_options(int flags) {
  gfs_stream_options options{};
  options.size = sizeof options;
  options.flags = static_cast<std::uint32_t>(flags);
  return options;
}

// `list` calls a function of gfs.h that returns a list of T.
template <class T, class List, class Convert>
auto list_of(List list, Convert convert) {
  const T* found = nullptr;
  const std::int64_t count = check(list(&found));
  std::vector<decltype(convert(*found))> all;
  for (std::int64_t i = 0; i < count; ++i) all.push_back(convert(found[i]));
  return all;
}

}  // namespace detail

class Stream {
 public:
  explicit Stream(gfs_stream* stream) : stream_(check(stream), Close{std::uncaught_exceptions()}) {}

  // Waits for the next message, indefinitely if `wait` is negative. Returns nullopt on timeout, after wake() or
  // stop(), and at the end of a stream with GFS_TO_END.
  std::optional<Message> next(std::chrono::milliseconds wait = std::chrono::milliseconds(-1)) {
    gfs_message got;
    if (check(gfs_next(stream_.get(), &got, static_cast<int>(wait.count()))) == 0 || got.what == GFS_END)
      return std::nullopt;
    Message out;
    out.id = got.id;
    out.what = static_cast<gfs_what>(got.what);
    out.data.assign(static_cast<const char*>(got.data), got.size);
    out.offset = got.offset;
    out.after = got.after;
    out.missed = got.missed;
    out.tries = got.tries;
    out.kind = got.kind;
    out.path = got.path;
    (got.what == GFS_EVENT ? out.position : out.job) = got.position;
    out.time = std::chrono::milliseconds(got.time_ms);
    return out;
  }
  // Acknowledges a consumed record or, with a cursor, this event and all earlier events.
  void done(const Message& message) {
    const gfs_message named = name(message);
    check(gfs_done(stream_.get(), &named));
  }
  // Reports that a consumed record has failed. It is redelivered, or after its last attempt moved to the dead-letter file.
  void again(const Message& message) {
    const gfs_message named = name(message);
    check(gfs_again(stream_.get(), &named));
  }
  void again(const Message& message, std::chrono::milliseconds delay) {
    const gfs_message named = name(message);
    check(gfs_again_after(stream_.get(), &named, detail::milliseconds_of(delay)));
  }
  // Waits until the cluster has recorded all earlier done() and again() calls.
  void flush() { check(gfs_flush(stream_.get())); }
  // Interrupts the next() calls that are currently waiting, on any thread.
  void wake() { gfs_wake(stream_.get()); }
  // Stops the stream gracefully: it delivers no more messages, but done() and again() still work. A signal handler may
  // call this.
  void stop() noexcept { gfs_stop(stream_.get()); }
  // Returns a descriptor that is readable when a message is available. Call next() until it returns nullopt before you
  // poll.
  int fd() const { return gfs_fd(stream_.get()); }

 private:
  struct Close {
    int exceptions = 0;  // that were in flight when the stream was opened
    void operator()(gfs_stream* stream) const {
      if (std::uncaught_exceptions() > exceptions) gfs_again(stream, nullptr);  // the worker has failed
      gfs_close(stream);
    }
  };
  static gfs_message name(const Message& message) {
    gfs_message out{};
    out.id = message.id;
    return out;
  }
  std::unique_ptr<gfs_stream, Close> stream_;
};

// An open file. With GFS_REPLACE, close() publishes the new contents, and an exception that destroys the File discards
// them. Otherwise the destructor calls gfs_file_leave(), so they replace a file only if the process exits with status 0.
class File {
 public:
  // `how` is the mode in which the file was opened.
  explicit File(gfs_file* file, gfs_how how = GFS_READ) : file_(check(file), Close{how == GFS_REPLACE, std::uncaught_exceptions()}) {}

  std::string read(std::uint64_t offset, std::size_t size) {
    std::string bytes(size, '\0');
    bytes.resize(static_cast<std::size_t>(check(gfs_file_read(file_.get(), offset, bytes.data(), size))));
    return bytes;
  }
  void write(std::uint64_t offset, std::string_view bytes) {
    check(gfs_file_write(file_.get(), offset, bytes.data(), bytes.size()));
  }
  // Needs GFS_APPEND, and returns the offset of the first byte.
  std::uint64_t append(std::string_view bytes) {
    return static_cast<std::uint64_t>(check(gfs_file_append(file_.get(), bytes.data(), bytes.size())));
  }
  // Returns the offset of the first byte that retention had kept at the open.
  std::uint64_t begin() const { return static_cast<std::uint64_t>(gfs_file_begin(file_.get())); }
  void sync() { check(gfs_file_sync(file_.get())); }
  std::uint64_t size() const { return static_cast<std::uint64_t>(check(gfs_file_size(file_.get()))); }
  // Both functions act on the open file, even after a rename.
  Info stat() const {
    Info info{};
    check(gfs_file_stat(file_.get(), &info));
    return info;
  }
  void truncate(std::uint64_t size) { check(gfs_file_truncate(file_.get(), size)); }
  // Syncs and closes the file, and throws on failure. A failure in the destructor fails the process at its end.
  void close() { check(gfs_file_close(file_.release())); }
  // Closes the file without syncing. With GFS_REPLACE, the existing file is kept.
  void drop() { check(gfs_file_drop(file_.release())); }

 private:
  struct Close {
    bool replaces = false;
    int exceptions = 0;  // that were in flight when the file was opened
    void operator()(gfs_file* file) const {
      if (std::uncaught_exceptions() <= exceptions) {
        gfs_file_leave(file);
      } else if (replaces) {
        gfs_file_drop(file);
      } else {
        gfs_file_close(file);
      }
    }
  };
  std::unique_ptr<gfs_file, Close> file_;
};

class Client {
 public:
  // If `masters` is empty, the client uses $GFS_MASTER or the masters in the key file.
  explicit Client(const std::string& masters = {}, const gfs_options* options = nullptr)
      : client_(check(gfs_connect(masters.empty() ? nullptr : masters.c_str(), options))) {}

  // Returns the client's metrics in the Prometheus text format.
  std::string metrics() {
    for (std::string text;;) {  // other threads may make it longer meanwhile
      const std::size_t room = text.size();
      text.resize(static_cast<std::size_t>(check(gfs_metrics(get(), text.data(), room + 1))));
      if (text.size() <= room) return text;
    }
  }

  // Describes a symbolic link itself. stat_follow() describes what it leads to.
  Info stat(const std::string& path) {
    Info info{};
    check(gfs_stat(get(), path.c_str(), &info));
    return info;
  }
  Info stat_follow(const std::string& path) {
    Info info{};
    check(gfs_stat_follow(get(), path.c_str(), &info));
    return info;
  }
  std::vector<std::string> list(const std::string& path) {
    std::vector<std::string> names;
    const auto add = [](void* to, const char* name, const gfs_info*) {
      static_cast<std::vector<std::string>*>(to)->emplace_back(name);
      return 0;
    };
    check(gfs_list(get(), path.c_str(), add, &names));
    return names;
  }
  void mkdir(const std::string& path) { check(gfs_mkdir(get(), path.c_str())); }
  void mkdir_new(const std::string& path) { check(gfs_mkdir_new(get(), path.c_str())); }
  void rmdir(const std::string& path) { check(gfs_rmdir(get(), path.c_str())); }
  void remove(const std::string& path) { check(gfs_remove(get(), path.c_str())); }
  void remove_tree(const std::string& path) { check(gfs_remove_tree(get(), path.c_str())); }
  void rename(const std::string& source, const std::string& target) {
    check(gfs_rename(get(), source.c_str(), target.c_str()));
  }
  void rename_new(const std::string& source, const std::string& target) {
    check(gfs_rename_new(get(), source.c_str(), target.c_str()));
  }
  void symlink(const std::string& target, const std::string& path) {
    check(gfs_symlink(get(), target.c_str(), path.c_str()));
  }
  std::string readlink(const std::string& path) {
    std::string target(4096, '\0');
    target.resize(static_cast<std::size_t>(check(gfs_readlink(get(), path.c_str(), target.data(), target.size()))));
    return target;
  }
  void chmod(const std::string& path, std::int64_t mode) { check(gfs_chmod(get(), path.c_str(), mode)); }
  // -1 leaves the owner or the group unchanged.
  void chown(const std::string& path, std::int64_t uid, std::int64_t gid) {
    check(gfs_chown(get(), path.c_str(), uid, gid));
  }
  void utime(const std::string& path, std::chrono::system_clock::time_point mtime) {
    check(gfs_utime(get(), path.c_str(),
                    std::chrono::duration_cast<std::chrono::nanoseconds>(mtime.time_since_epoch()).count()));
  }
  void truncate(const std::string& path, std::uint64_t size) { check(gfs_truncate(get(), path.c_str(), size)); }

  std::string read(const std::string& path, std::uint64_t offset, std::size_t size) {
    std::string bytes(size, '\0');
    bytes.resize(static_cast<std::size_t>(check(gfs_read(get(), path.c_str(), offset, bytes.data(), size))));
    return bytes;
  }
  void write(const std::string& path, std::uint64_t offset, std::string_view bytes) {
    check(gfs_write(get(), path.c_str(), offset, bytes.data(), bytes.size()));
  }
  // Creates or atomically replaces a whole file.
  void put(const std::string& path, std::string_view bytes) {
    check(gfs_put(get(), path.c_str(), bytes.data(), bytes.size()));
  }
  // Stores many files, the small ones in packs. It throws the first error after it has tried all of them.
  void put_many(const std::vector<Item>& items, int flags = 0) {
    std::vector<gfs_item> all;
    all.reserve(items.size());
    for (const Item& one : items)
      all.push_back({one.path.c_str(), detail::or_null(one.local), one.data.data(), one.data.size(), {}});
    check(gfs_put_many(get(), all.data(), all.size(), flags, nullptr));
  }
  // These functions copy a file or a whole tree. gfs.h describes the flags.
  gfs_totals upload(const std::string& local, const std::string& target, int flags = 0) {
    return copy_with(gfs_upload, local, target, flags);
  }
  gfs_totals download(const std::string& source, const std::string& local, int flags = 0) {
    return copy_with(gfs_download, source, local, flags);
  }
  gfs_totals copy(const std::string& source, const std::string& target, int flags = 0) {
    return copy_with(gfs_copy, source, target, flags);
  }
  File open(const std::string& path, gfs_how how = GFS_READ) {
    return File(gfs_file_open(get(), path.c_str(), how), how);
  }

  // Appends a record exactly once, and returns its offset.
  std::uint64_t append(const std::string& path, std::string_view record) {
    return static_cast<std::uint64_t>(check(gfs_append(get(), path.c_str(), record.data(), record.size())));
  }
  // The same, but a later call with this id appends nothing, even in another process.
  std::uint64_t append(const std::string& path, std::string_view record, const RecordId& id) {
    const gfs_record given{record.data(), record.size(), id.writer.c_str(), id.sequence, id.since.count(), {}};
    return static_cast<std::uint64_t>(check(gfs_append_as(get(), path.c_str(), &given)));
  }
  // Waits until the appended records are synced to disk.
  void append_sync(const std::string& path) { check(gfs_append_sync(get(), path.c_str())); }

  // Streams wait through outages, unless GFS_REPORT_OUTAGES is set.
  Stream follow(const std::string& path, std::uint64_t offset = 0, const FollowOptions& options = {}) {
    const gfs_stream_options given = detail::stream_options(options.flags);
    return Stream(gfs_follow_with(get(), path.c_str(), offset, &given));
  }
  // Without options, a record that has failed is always redelivered after one second.
  Stream consume(const std::string& path, const std::string& group) {
    ConsumeOptions options;
    options.max_delay = std::chrono::seconds(1);
    return consume(path, group, options);
  }
  Stream consume(const std::string& path, const std::string& group, const ConsumeOptions& options) {
    gfs_stream_options given = detail::stream_options(options.flags);
    given.dead_letter = detail::or_null(options.dead_letter);
    given.match = detail::or_null(options.match);
    given.start = detail::or_null(options.start);
    given.max_tries = options.max_tries;
    given.delay_ms = detail::milliseconds_of(options.delay);
    given.max_delay_ms = detail::milliseconds_of(options.max_delay);
    given.lease_ms = detail::milliseconds_of(options.lease);
    given.settle_ms = detail::milliseconds_of(options.settle);
    const auto matches = detail::null_terminated(options.matches), exclude = detail::null_terminated(options.exclude);
    if (!options.matches.empty()) given.matches = matches.data();
    if (!options.exclude.empty()) given.exclude = exclude.data();
    return Stream(gfs_consume_with(get(), path.c_str(), group.c_str(), &given));
  }
  Stream watch(const std::string& path = {}, const std::string& cursor = {}, const WatchOptions& options = {}) {
    std::string kinds;
    for (const std::string& kind : options.kinds) kinds += (kinds.empty() ? "" : ",") + kind;
    gfs_stream_options given = detail::stream_options(options.flags);
    given.start = detail::or_null(options.start);
    given.kinds = detail::or_null(kinds);
    return Stream(gfs_watch_with(get(), path.c_str(), detail::or_null(cursor), &given));
  }

  std::vector<Cursor> cursors() {
    return detail::list_of<gfs_cursor>([this](auto to) { return gfs_cursors(get(), to); },
                                       [](const gfs_cursor& one) {
                                         return Cursor{one.name, one.position, std::chrono::milliseconds(one.moved_ms),
                                                       one.lapsed != 0};
                                       });
  }
  void cursor_set(const std::string& name, const std::string& position) {
    check(gfs_cursor_set(get(), name.c_str(), position.c_str()));
  }
  void cursor_remove(const std::string& name) { check(gfs_cursor_remove(get(), name.c_str())); }
  std::vector<Group> groups() {
    return detail::list_of<gfs_group>(
        [this](auto to) { return gfs_groups(get(), to); },
        [](const gfs_group& one) { return Group{one.path, one.name, one.delivered, one.pending}; });
  }
  void group_remove(const std::string& path, const std::string& group) {
    check(gfs_group_remove(get(), path.c_str(), group.c_str()));
  }

  // `target` is the name of a read-only snapshot, or the absolute path of a writable clone.
  void snapshot_create(const std::string& source, const std::string& target) {
    check(gfs_snapshot_create(get(), source.c_str(), target.c_str()));
  }
  void snapshot_remove(const std::string& name) { check(gfs_snapshot_remove(get(), name.c_str())); }
  std::vector<Snapshot> snapshots() {
    return detail::list_of<gfs_snapshot>([this](auto to) { return gfs_snapshots(get(), to); },
                                         [](const gfs_snapshot& one) {
                                           return Snapshot{
                                               one.name,  one.source,      std::chrono::milliseconds(one.time_ms),
                                               one.files, one.directories, one.bytes};
                                         });
  }

  gfs_policy_info get_policy(const std::string& path) {
    gfs_policy_info info{};
    check(gfs_get_policy(get(), path.c_str(), &info));
    return info;
  }
  void set_policy(const std::string& path, const PolicyChange& change) {
    check(gfs_set_policy(get(), path.c_str(), &change));
  }
  std::vector<Chunk> chunks(const std::string& path) {
    return detail::list_of<gfs_chunk>(
        [&](auto to) { return gfs_chunks(get(), path.c_str(), to); },
        [](const gfs_chunk& one) {
          Chunk chunk{one.offset, one.length, one.handle, one.version, {}};
          for (const gfs_replica* at = one.replicas; at != one.replicas + one.replicas_count; ++at)
            chunk.replicas.push_back({at->server, at->address, at->state, at->primary != 0});
          return chunk;
        });
  }
  // Divides a file, or the files below a directory, for a parallel job. gfs_split_options describes the arguments.
  std::vector<Split> splits(const std::string& path, gfs_unit unit, std::uint64_t max_length = 0,
                            std::uint64_t offset = 0) {
    const gfs_split_options options{static_cast<std::uint64_t>(unit), max_length, offset, {}};
    return detail::list_of<gfs_split>(
        [&](auto to) { return gfs_splits(get(), path.c_str(), &options, to); },
        [](const gfs_split& one) {
          Split split{one.token, one.path, one.offset, one.length, {}};
          for (const gfs_machine* at = one.machines; at != one.machines + one.machines_count; ++at)
            split.machines.push_back({at->name, at->host, at->rack});
          return split;
        });
  }
  // Reads the split that has this token. A message whose `what` is GFS_UNFRAMED reports skipped bytes, and has no data.
  Stream read_split(const std::string& token) { return Stream(gfs_read_split(get(), token.c_str())); }
  // Reports the health and the free space of the cluster.
  Cluster status() {
    gfs_cluster now{};
    check(gfs_status(get(), &now));
    return {now.id,
            now.health,
            now.codes,
            now.capacity,
            now.used,
            now.free,
            now.files,
            now.directories,
            now.chunk_size,
            now.servers_up,
            now.servers_suspect,
            now.servers_lost,
            now.chunks,
            now.chunks_under_replicated,
            now.chunks_lost};
  }

  gfs_client* get() const { return client_.get(); }

 private:
  gfs_totals copy_with(decltype(gfs_copy) function, const std::string& source, const std::string& target, int flags) {
    gfs_totals totals{};
    check(function(get(), source.c_str(), target.c_str(), flags, &totals));
    return totals;
  }

  struct Disconnect {
    void operator()(gfs_client* client) const { gfs_disconnect(client); }
  };
  std::unique_ptr<gfs_client, Disconnect> client_;
};

}  // namespace c1
}  // namespace gfs

#endif
