// Sends ReportDirectoryFault, for masters and chunkservers.
#pragma once

#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/cluster/directory_fault.h"

namespace gfs::bus {

// Never fails, and waits for at most two seconds.
Task<> report_directory_fault(Endpoint& endpoint, std::vector<Address> masters, ReportDirectoryFault report);
// The same for the error of a start, if it was caused by the directory.
Task<> report_failed_start(Endpoint& endpoint, std::vector<Address> masters, std::string node, Error error);

}  // namespace gfs::bus
