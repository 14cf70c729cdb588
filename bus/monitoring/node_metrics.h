// The metrics that all daemons export about their process, bus and requests.
#pragma once

#include <string_view>

#include "base/disk/buffer_pool.h"
#include "base/monitoring/sheet.h"
#include "base/runtime/event_loop.h"
#include "bus/endpoint.h"

namespace gfs::bus {

// `role` is master, chunkserver or shadow. `since` is the wall-clock time at which the process started.
void add_process(Sheet& sheet, std::string_view role, WallMs since, const EventLoop& loop);
void add_endpoint(Sheet& sheet, Endpoint& endpoint);
void add_buffers(Sheet& sheet, const std::vector<std::shared_ptr<BufferPool>>& pools);

// Duplicate requests either get the recorded reply again, or are rejected because that record has expired.
struct Duplicates {
  std::uint64_t replayed = 0, rejected = 0;
};
void add_duplicates(Sheet& sheet, const std::string& op, Duplicates duplicates);

}  // namespace gfs::bus
