// What the calls of one client share. Used on the client's thread.
#pragma once

#include <memory>

#include "client_cli/c/appenders.h"

namespace gfs::c {

struct Shared {
  std::shared_ptr<Appenders> appenders = std::make_shared<Appenders>();
};

}  // namespace gfs::c
