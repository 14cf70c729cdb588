// What `gfs-master --check-config` examines beyond the settings: the data directory, the key and the token.
#pragma once

#include <system_error>

#include "master/config.h"

namespace gfs::master {

// Whether it has either copy of the identity file.
bool is_master_directory(const std::string& directory, std::error_code& failed);

// Changes nothing. A directory that is missing or empty is only a warning, because its disk may be mounted later.
Result<> check_start(const Options& options);

}  // namespace gfs::master
