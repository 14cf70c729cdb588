// Calls as values: what gfs_calls_start() runs, and what it returns. Most blocking functions run the same calls.
#pragma once

#include <atomic>
#include <cstring>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "client_cli/c/core.h"

namespace gfs::c {

struct Returned {
  std::int64_t value = 0;
  void* opened = nullptr;
  Bytes bytes;
  std::vector<std::pair<std::string, gfs_info>> entries;
  // Structs of gfs.h, in place of `bytes`. The pointer also owns all that they point to.
  std::shared_ptr<const void> structs;
  std::optional<Error> failure;  // of a call that has a result although it failed
};

// A call with all that it needs. It has either `work` or `long_work`.
struct Call {
  Core core;
  std::function<Task<Returned>(client::Filesystem&)> work;  // runs on the client's thread
  // Runs on another thread, because it blocks. It ends soon after its argument has become true.
  std::function<Returned(const std::atomic<bool>& cancelled)> long_work;
};

// Each of these copies the arguments of the calls that its source file implements, and gives an empty Call for others.
Call call_of_names(const gfs_call& call);
Call call_of_puts(const gfs_call& call);
Call call_of_copies(const gfs_call& call);
Call call_of_records(const gfs_call& call);
Call call_of_cluster(const gfs_call& call);
Call call_of_file(const gfs_call& call);
Call call_of_stream(const gfs_call& call);

// Runs a call and waits for it. Returns its value or -code. `returned`, if given, receives the whole result.
std::int64_t run(const gfs_call& call, Returned* returned = nullptr) noexcept;
inline int run_for_code(const gfs_call& call) noexcept { return static_cast<int>(run(call)); }
// The same for a call that returns structs, which stay valid until this thread's next use of this function.
std::int64_t run_for_structs(const gfs_call& call, const void** structs) noexcept;

// A copy of the arguments of a call on a client.
struct Arguments {
  // `from_size`: the number of bytes to copy from `call.from`.
  Arguments(const gfs_call& call, std::size_t from_size);

  Result<std::string> path() const { return text_of(path_ ? path_->c_str() : nullptr, "path"); }
  Result<std::string> other(const char* name) const { return text_of(other_ ? other_->c_str() : nullptr, name); }
  // Returns the struct that `call.from` pointed to.
  template <class T>
  Result<T> from(const char* name) const {
    T value{};
    if (bytes.size() != sizeof value) return fail(Code::invalid_argument, "{} is missing", name);
    std::memcpy(&value, bytes.data(), sizeof value);
    if (Result<> unused = check_reserved(value.reserved, name); !unused) return fail(std::move(unused));
    return value;
  }

  std::uint64_t offset;
  int flags;
  Bytes bytes;
  std::shared_ptr<Shared> shared;

 private:
  std::optional<std::string> path_, other_;
};

using Handler = Task<Returned> (*)(client::Filesystem&, Arguments);
Call call_with(Handler handler, const gfs_call& call, std::size_t from_size = 0);

// Returns the range [at, at + size) of the data to write.
using Part = std::function<Bytes(std::size_t at, std::size_t size)>;

inline Part parts_of(Bytes bytes) {
  return [bytes = std::move(bytes)](std::size_t at, std::size_t size) { return bytes.slice(at, size); };
}
// For blocking functions, where the caller's buffer stays valid until the call returns.
inline Part copies_of(const void* from) {
  return [from](std::size_t at, std::size_t size) { return copied(static_cast<const char*>(from) + at, size); };
}

}  // namespace gfs::c
