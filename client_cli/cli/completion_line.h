// A completion request from an external shell, sent by the script that `gfs-cli completion` prints.
//
//   gfs-cli completion bash --line 'gfs-cli --master tcp://a:7500 ls /lo'   ->   /logs/
#pragma once

#include <optional>
#include <string>

#include "client_cli/cli/session/session.h"
#include "client_cli/cli/session/words.h"

namespace gfs::cli {

struct CompletionLine {
  std::string shell;
  Words options;       // global options, including those on the line, which may select a cluster
  Typing typing;       // the line from the command name on
  bool value = false;  // the word at the cursor is the value of one of `options`

  // Returns nullopt if these arguments are not a completion request.
  static std::optional<CompletionLine> asked_by(const Words& arguments);
  // Prints one candidate per line, quoted for that shell. Returns the exit status.
  int answer(Session& session) const;
};

}  // namespace gfs::cli
