// ShownCopy: a TreeCopy with the output and the exit codes of put, get and cp.
#pragma once

#include <chrono>

#include "client_cli/cli/session/session.h"
#include "client_cli/transfer/tree_copy.h"

namespace gfs::cli {

class ShownCopy : public TreeCopy {
 public:
  // `summary`: print a last line with the totals.
  ShownCopy(Session& session, Route::Settings route, const CopyOptions& options, bool summary);
  // Calls finish(), and prints the totals.
  CopyDone finish_and_print(const std::string& resume = {});

 private:
  Output& out_;
  const std::string_view verb_;
  const bool dry_run_, summary_;
  const std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
};

// Both return kPartly if some entries failed and some did not.
int exit_of(const JobsDone& done);
int exit_of(const CopyDone& done);
// Whether the command prints its JSON object. It does not if nothing succeeded.
bool has_result(const CopyDone& done);
// Adds "unchanged" and "deleted".
void add_totals(Json& json, const CopyDone& done);

}  // namespace gfs::cli
