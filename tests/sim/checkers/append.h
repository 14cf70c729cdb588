// Append checker. In the end an append file holds
//
// * each acknowledged record exactly once, on every member, after as many bytes as its acknowledged offset;
// * each record of unknown outcome at most once, and no failed one;
// * nothing else.
//
// The records of one stream keep their order, and a record that a reader has seen neither disappears nor moves. What
// was before the first byte that the file keeps does not count.
#pragma once

#include <vector>

#include "base/runtime/task.h"
#include "bus/endpoint.h"
#include "client_cli/client/filesystem.h"
#include "tests/sim/history/append_history.h"

namespace gfs::sim {

// Checks the records that a reader found, and remembers their offsets.
void check_seen(History& history, AppendHistory& appends, std::size_t file, const Parsed& parsed);

// Checks the records of the whole file after the calm. `begin`: the first byte that it keeps.
void check_appends(History& history, const AppendHistory& appends, std::size_t file, const std::vector<Placed>& found,
                   std::uint64_t begin = 0);

// Reads every member of every chunk of the file, and checks their records. `kept`: as in Plan::append_kept.
Task<> check_append_file(History& history, const AppendHistory& appends, client::Filesystem& filesystem,
                         bus::Endpoint& endpoint, std::size_t file, std::uint64_t kept);

}  // namespace gfs::sim
