// The rules by which every reader decides whether it has got one version of a file (docs/design/versions.md). Pure.
#pragma once

#include <string_view>

#include "base/result.h"
#include "base/time.h"
#include "bus/messages/client/mount.h"

namespace gfs::client {

// How long a reader waits for a writer to close a file. A mount announces a close only after close() has returned.
inline constexpr Duration kWaitForClose = 2s;
// After this time without a change, or with the file open, a writer is no longer expected to close it soon.
inline constexpr Duration kQuietMax = 1min, kOpenMax = 15min;

// The states in which a reader takes a file.
enum class Accept : std::uint8_t {
  closed,   // a log, a file in a snapshot, or a file that its writers have closed
  growing,  // also a file that has only grown since it was last closed
  printed,  // like `growing`, but a file that is being rewritten is refused only after it has been read
  any,      // also a file that is being rewritten, or whose end is in doubt
};

// conflict, with advice.
Result<> check_state(const bus::MountLook::Reply& file, Accept accept, std::string_view path);
// Whether the file is being rewritten, and is worth waiting for.
bool is_about_to_change(const bus::WriteState& writes);
// Whether the file has at most grown in between.
bool has_same_version(const bus::MountLook::Reply& now, const bus::MountLook::Reply& then);
// Whether acknowledged bytes may follow the size that the master knows.
bool may_have_unsynced_end(const bus::MountLook::Reply& file);
// The error for a reader of such a file, if no replica knows where it ends: unavailable, or corrupt if it `is_lost`.
Error unknown_end_error(std::string_view path, bool is_lost);

}  // namespace gfs::client
