// Conditional changes. The gateway compares the ETag, and the master applies the change only to the version that was
// compared. So a condition holds across all gateways and other clients.
#pragma once

#include "client_cli/s3/call.h"
#include "client_cli/s3/protocol/description.h"

namespace gfs::s3 {

struct Expectation {
  bool replace = true;
  bus::FileVersion version;
};

// Evaluates the conditions in `headers` for a key of the call's bucket, and returns what the master must still find.
Task<Expectation> check_conditions(Call& call, std::string key, Fields headers);

// Commits the call's object through `send`, which adds the content. Tries again if the conditions still hold after a race.
using SendCommit = std::function<Task<bus::FileInfo>(bus::CommitFile)>;
Task<bus::FileInfo> commit_object(Call& call, Description description, SendCommit send);
Task<> remove_object(Call& call, std::string key, Fields headers);

}  // namespace gfs::s3
