// The web page's file browser: one page of a directory's entries or of a file's chunks, with sizes and policies.
#pragma once

#include "master/files/objects/gateway_reports.h"
#include "master/files/services/admin_service.h"
#include "master/files/services/policy_service.h"

namespace gfs::master {

struct BrowseSources {
  const MasterState& state;
  AdminService& admin;
  PolicyService& policies;
  const GatewayReports& gateways;
};

// Returns JSON. Names and paths in it are percent-encoded, because they need not be UTF-8. The work is bounded, whatever
// the size of the directory or file. `top` is the viewer's highest directory, and `from` is as in bus::ViewPage.
// Symbolic links are not followed. invalid_argument, not_found, not_a_directory.
Task<std::string> browse_view(BrowseSources sources, std::string top, std::string path, std::string from);

}  // namespace gfs::master
