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

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace gfs {
inline namespace c0 {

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
};

struct Message {
  std::uint64_t id = 0;
  gfs_what what = GFS_RECORD;
  std::string data;  // the record, or all fields of the event as JSON
  std::uint64_t offset = 0, after = 0, missed = 0;
  std::uint32_t tries = 0;
  std::string kind, path, position;  // events only
  std::chrono::milliseconds time{};  // events only; since the Unix epoch
};

class Stream {
 public:
  explicit Stream(gfs_stream* stream) : stream_(check(stream)) {}

  // Waits for the next message, indefinitely if `wait` is negative. Returns nullopt on timeout or after wake().
  std::optional<Message> next(std::chrono::milliseconds wait = std::chrono::milliseconds(-1)) {
    gfs_message got;
    if (check(gfs_next(stream_.get(), &got, static_cast<int>(wait.count()))) == 0) return std::nullopt;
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
    out.position = got.position;
    out.time = std::chrono::milliseconds(got.time_ms);
    return out;
  }
  // Acknowledges a consumed record or, with a cursor, this event and all earlier events.
  void done(const Message& message) {
    const gfs_message named = name(message);
    check(gfs_done(stream_.get(), &named));
  }
  // Returns a consumed record to its group for redelivery.
  void again(const Message& message) {
    const gfs_message named = name(message);
    check(gfs_again(stream_.get(), &named));
  }
  // Waits until the cluster has recorded all earlier done() and again() calls.
  void flush() { check(gfs_flush(stream_.get())); }
  // Interrupts the next() calls that are currently waiting, on any thread.
  void wake() { gfs_wake(stream_.get()); }
  // Returns a descriptor that is readable when a message is available. Call next() until it returns nullopt before you
  // poll.
  int fd() const { return gfs_fd(stream_.get()); }

 private:
  struct Close {
    void operator()(gfs_stream* stream) const { gfs_close(stream); }
  };
  static gfs_message name(const Message& message) {
    gfs_message out{};
    out.id = message.id;
    return out;
  }
  std::unique_ptr<gfs_stream, Close> stream_;
};

// An open file. With GFS_REPLACE, only close() publishes the new contents, so the existing file is kept if an exception
// is thrown first.
class File {
 public:
  // `how` is the mode in which the file was opened.
  explicit File(gfs_file* file, gfs_how how = GFS_READ) : file_(check(file), Close{how == GFS_REPLACE}) {}

  std::string read(std::uint64_t offset, std::size_t size) {
    std::string bytes(size, '\0');
    bytes.resize(static_cast<std::size_t>(check(gfs_file_read(file_.get(), offset, bytes.data(), size))));
    return bytes;
  }
  void write(std::uint64_t offset, std::string_view bytes) {
    check(gfs_file_write(file_.get(), offset, bytes.data(), bytes.size()));
  }
  void sync() { check(gfs_file_sync(file_.get())); }
  std::uint64_t size() const { return static_cast<std::uint64_t>(check(gfs_file_size(file_.get()))); }
  // Syncs and closes the file, and throws on failure. The destructor ignores errors.
  void close() { check(gfs_file_close(file_.release())); }
  // Closes the file without syncing. With GFS_REPLACE, the existing file is kept.
  void drop() { check(gfs_file_drop(file_.release())); }

 private:
  struct Close {
    bool drops = false;
    void operator()(gfs_file* file) const { drops ? gfs_file_drop(file) : gfs_file_close(file); }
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

  Info stat(const std::string& path) {
    Info info{};
    check(gfs_stat(get(), path.c_str(), &info));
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
  void remove(const std::string& path) { check(gfs_remove(get(), path.c_str())); }
  void remove_tree(const std::string& path) { check(gfs_remove_tree(get(), path.c_str())); }
  void rename(const std::string& source, const std::string& target) {
    check(gfs_rename(get(), source.c_str(), target.c_str()));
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
  File open(const std::string& path, gfs_how how = GFS_READ) {
    return File(gfs_file_open(get(), path.c_str(), how), how);
  }

  // Appends a record exactly once, and returns its offset.
  std::uint64_t append(const std::string& path, std::string_view record) {
    return static_cast<std::uint64_t>(check(gfs_append(get(), path.c_str(), record.data(), record.size())));
  }
  Stream follow(const std::string& path, std::uint64_t offset = 0) {
    return Stream(gfs_follow(get(), path.c_str(), offset));
  }
  Stream consume(const std::string& path, const std::string& group) {
    return Stream(gfs_consume(get(), path.c_str(), group.c_str()));
  }
  Stream watch(const std::string& path = {}, const std::string& cursor = {}) {
    return Stream(gfs_watch(get(), path.c_str(), cursor.empty() ? nullptr : cursor.c_str()));
  }

  gfs_client* get() const { return client_.get(); }

 private:
  struct Disconnect {
    void operator()(gfs_client* client) const { gfs_disconnect(client); }
  };
  std::unique_ptr<gfs_client, Disconnect> client_;
};

}  // namespace c0
}  // namespace gfs

#endif
