// The second copy of a daemon's key file.
//
//   PATH        a key file, which the operator may edit, replace or delete. It has no checksum
//   PATH.copy   the same, followed by a comment with its CRC32C
//
// A key that is a symbolic link gets no copy, because the operator wants the secret to be stored elsewhere.
#pragma once

#include <string>

#include "bus/security/key_file.h"

namespace gfs::bus {

// Whether either file exists.
bool has_key_or_copy(const std::string& path);
// As KeyFile::load(), but returns the copy if the file is missing, damaged or outdated. Changes nothing.
Result<KeyFile> load_key_or_copy(const std::string& path);
// Brings both files to that result. A failure is only logged.
void repair_key_and_copy(const std::string& path);
// Fails if the first file cannot be written.
Result<> save_key_and_copy(const KeyFile& key, const std::string& path);
void remove_key_and_copy(const std::string& path);

}  // namespace gfs::bus
