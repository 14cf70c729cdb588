// Log destinations other than stderr.
#pragma once

#include <string>
#include <string_view>

#include "base/log.h"

namespace gfs::log {

// Appends further log lines to this file, which is created with the first line. At 1 MiB the file is rotated: x.log
// replaces x.1.log. Lines that cannot be written are dropped. An empty path restores stderr. Thread-safe.
void write_to(std::string path);

// Sends further log lines to syslog under this name, instead of stderr. Thread-safe.
void write_to_syslog(const char* program);

// What a line on stderr starts with to get this level as its priority in the journal, such as "<4>". Empty unless stderr
// is connected to the journal.
std::string_view journal_prefix(Level level);

// Starts to keep the last 256 KiB of log lines in memory as well. Thread-safe.
void keep_recent();
std::string recent();

}  // namespace gfs::log
