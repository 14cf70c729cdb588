// Keeps a follower's PageHistory up to date with the leader's.
#pragma once

#include <functional>
#include <string>

#include "bus/endpoint.h"
#include "master/health/web/page_history.h"
#include "master/log/consensus/raft_driver.h"

namespace gfs::master {

// Runs until it is cancelled. Does nothing while this master leads. `page_url` returns the URL of this master's page.
Task<> copy_history(bus::Endpoint& endpoint, const MasterState& state, const RaftDriver& group, PageHistory& history,
                    std::function<std::string()> page_url);

}  // namespace gfs::master
