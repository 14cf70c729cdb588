// Faults of a single file on a SimDisk. They can be injected while a process has the file open.
//
// Changed content is durable, and processes see it immediately. An I/O error stays with the file through renames,
// restarts and power cuts, until the file is removed or another file replaces it.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/random.h"
#include "tests/sim/environment/sim_disk.h"

namespace gfs {

enum class FileFault : std::uint8_t {
  zeros,  // in the first, middle or last sector of the used bytes, or in all of them
  junk,   // in the same places
  cut,    // somewhere within the used bytes
  emptied,
  deleted,
  older,
  read_error,
  write_error,  // truncation, renaming and removal still work
  sync_error,
};

// In the order of FileFault.
inline constexpr std::array<std::string_view, 9> kFileFaultNames = {
    "zeros", "junk", "cut", "emptied", "deleted", "older", "eio_read", "eio_write", "eio_sync"};

struct FileDamage {
  std::string path;
  FileFault fault = FileFault::deleted;
  std::optional<std::string> older = {};  // the earlier content that FileFault::older puts back
};

// Returns a description of the damage, or nothing if the file is missing or the fault would not change it.
std::optional<std::string> damage_file(SimDisk& disk, const FileDamage& damage, Random& random);

}  // namespace gfs
