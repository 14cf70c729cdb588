// The options that put and get share.
#pragma once

#include <string>
#include <string_view>

#include "client_cli/cli/session/arguments.h"
#include "client_cli/cli/session/words.h"
#include "client_cli/transfer/tree_planner.h"

namespace gfs::cli {

using namespace transfer;

inline Result<Choice> choice_of(const Arguments& arguments) {
  const Choice choice{arguments.has("force"), arguments.has("update"), arguments.has("delete"),
                      arguments.has("dry-run")};
  if (choice.remove && !(choice.update && arguments.has("recursive"))) {
    return fail(Code::invalid_argument, "--delete needs -r --update");
  }
  // An entry that is missing in one source may be in another.
  if (choice.remove && arguments.count() > 2) return fail(Code::invalid_argument, "--delete takes a single source");
  return choice;
}

// Returns an update command up to its destination, for messages.
inline std::string update_command(std::string_view verb, Choice choice, const std::string& source) {
  return fmt::format("{} -r --update{}{} {}", verb, choice.remove ? " --delete" : "",
                     choice.dry_run ? " --dry-run" : "", quote_word(source));
}

}  // namespace gfs::cli
