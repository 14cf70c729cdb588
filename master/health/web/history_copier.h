// Keeps a follower's PageHistory up to date with the leader's.
#pragma once

#include "master/replica.h"

namespace gfs::master {

// The URL of this master's web page; empty: it serves none.
std::string page_url(const Replica& replica);

// Runs until it is cancelled. Does nothing while this master leads.
Task<> copy_history(Replica& replica);

}  // namespace gfs::master
