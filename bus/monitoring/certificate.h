// The certificate with which a daemon serves HTTPS: the operator's, or a self-signed one.
#pragma once

#include <string>

#include "base/result.h"

namespace gfs::bus {

// Returns the text of a PEM file with a certificate and its key. Only if nothing exists at `path`, it creates the file
// (0600), self-signed for the names "gfs", `host` and this machine's host name. io_error; invalid_argument: TLS cannot
// use the contents.
Result<std::string> certificate_in(const std::string& path, const std::string& host);
// The same for a start. It keeps the last good certificate in PATH.copy, and falls back on that if the file is damaged.
// The file itself stays, because it may be the operator's.
Result<std::string> certificate_or_copy(const std::string& path, const std::string& host);

}  // namespace gfs::bus
