// The option --incomplete of the commands that read whole files.
#pragma once

#include "client_cli/cli/commands/commands.h"
#include "client_cli/client/whole/version_rules.h"

namespace gfs::cli {

inline constexpr Option kIncompleteOption{0, "incomplete", "", "also read half-written files, as they are"};

inline client::Accept accept_of(const Arguments& arguments) {
  return arguments.has("incomplete") ? client::Accept::any : client::Accept::growing;
}

// For the commands that only print a file. Half-written content must not take the place of a local file.
inline client::Accept accept_for_printing(const Arguments& arguments, const Output& out) {
  const client::Accept accept = accept_of(arguments);
  return accept == client::Accept::growing && !out.streams().replaces_file ? client::Accept::printed : accept;
}

}  // namespace gfs::cli
