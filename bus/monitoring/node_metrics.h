// What all daemons show of themselves: process, bus, requests.
#pragma once

#include <string_view>

#include "base/disk/buffer_pool.h"
#include "base/monitoring/sheet.h"
#include "base/runtime/event_loop.h"
#include "bus/endpoint.h"

namespace gfs::bus {

// `role`: master, chunkserver, shadow. `since`: the wall clock's time at the start of this process.
void add_process(Sheet& sheet, std::string_view role, WallMs since, const EventLoop& loop);
void add_endpoint(Sheet& sheet, Endpoint& endpoint);
void add_buffers(Sheet& sheet, const std::vector<std::shared_ptr<BufferPool>>& pools);

// Repeated requests: answered from the record of the first, or refused, as that is gone.
struct Duplicates {
  std::uint64_t replayed = 0, rejected = 0;
};
void add_duplicates(Sheet& sheet, const std::string& op, Duplicates duplicates);

}  // namespace gfs::bus
