// Shared by the functions of gfs.h: the client behind a handle, and the per-thread error state.
#pragma once

#include <exception>
#include <memory>
#include <new>
#include <span>
#include <type_traits>
#include <utility>

#include "client_cli/c/gfs.h"
#include "client_cli/c/shared.h"
#include "client_cli/client/blocking.h"

namespace gfs::c {

// Owned jointly by the client's handles and running calls. The last reference may be released on any thread.
using Core = std::shared_ptr<client::Blocking>;
Core make_core(client::Settings settings);

// Keeps the error for gfs_last_error(). Returns -code.
int note(Error error);
// Copies a string argument. If it is null, fails with invalid_argument and names the argument.
Result<std::string> text_of(const char* text, const char* name);
// Both reject what only a later version of the library could understand.
Result<> check_flags(int flags, int accepted);
Result<> check_reserved(std::span<const std::uint64_t> reserved, const char* name);

// Copies options that start with their size. A program may know fewer fields, or more fields that are 0.
Result<> copy_options(const void* given, void* to, std::size_t size);

gfs_info shown(const client::FileInfo& info);

// Wraps the body of each function of gfs.h, and converts exceptions to error codes.
template <class Work>
auto guarded(Work work) noexcept -> decltype(work()) {
  using Returned = decltype(work());
  int code = 0;
  try {
    return work();
  } catch (const std::bad_alloc&) {
    code = note({Code::overloaded, "there is no memory left", {}});
  } catch (const std::exception& thrown) {
    code = note({Code::overloaded, thrown.what(), {}});  // no thread could be started
  }
  if constexpr (std::is_pointer_v<Returned>) {
    return nullptr;
  } else {
    return static_cast<Returned>(code);
  }
}

// Refuses to cut off a part of a file whose start has expired: the length of what a read returns is no size of such a file.
// `file` must have its current size.
Result<> check_truncation(const client::FileInfo& file, std::uint64_t size);

// Tells whether the content of a file has changed.
struct ContentMark {
  std::uint64_t size = 0;
  std::int64_t mtime_ms = 0;
  std::uint32_t mtime_ns = 0;

  static ContentMark of(const client::FileInfo& file) { return {file.size, file.mtime_ms, file.mtime_ns}; }
  bool operator==(const ContentMark&) const = default;
};

// The destination of a new file: the path after resolving links, and the mode and owner of the file that it replaces.
struct Place {
  std::string path;
  client::Filesystem::Finish how;
  InodeId replaced = {};       // 0: the path is free
  ContentMark content = {};    // of that file, as the master knows it
  bool may_be_longer = false;  // it may have bytes that are not synced
};
Task<Place> place_of(client::Filesystem& filesystem, std::string path);
// Like place_of(), when the entry at the path is already known and is not a link. `there` is nullopt if none exists.
Result<Place> place_at(std::string path, const std::optional<client::FileInfo>& there);

// Runs the work, and returns its result or -code.
template <class T, class Work>
std::int64_t number_of(const Core& core, Work work) {
  Result<T> done = core->run<T>(std::move(work));
  if (!done) return note(std::move(done).error());
  if constexpr (std::is_void_v<T>) {
    return 0;
  } else {
    return static_cast<std::int64_t>(*done);
  }
}

template <class Work>
int result_of(const Core& core, Work work) {
  return static_cast<int>(number_of<void>(core, std::move(work)));
}

inline Bytes copied(const void* from, std::size_t size) {
  return size == 0 ? Bytes() : Bytes::of(std::string(static_cast<const char*>(from), size));
}

// Counts the asynchronous calls on a handle, so that closing it can wait for them. Used on the client's thread.
class HandleUses {
 public:
  std::shared_ptr<void> begin() {
    ++state_->count;
    return {nullptr, [state = state_](void*) {
              if (--state->count == 0) state->idle.tell();
            }};
  }
  Task<> ended() const {
    const std::shared_ptr<State> state = state_;
    while (state->count > 0) co_await state->idle.wait();
  }

 private:
  struct State {
    std::size_t count = 0;
    WaitList<> idle;
  };
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace gfs::c

struct gfs_client {
  gfs::c::Core core;
  std::shared_ptr<gfs::c::Shared> shared = std::make_shared<gfs::c::Shared>();
};
