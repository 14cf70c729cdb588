// Where the log of this process goes besides stderr, or in its place.
#pragma once

#include <string>
#include <string_view>

#include "base/log.h"

namespace gfs::log {

// From now on lines go to the end of this file, which is made with the first of them. It grows to 1 MiB; then it is
// renamed (x.log to x.1.log, in place of the one before) and begun anew. Lines that cannot be written are dropped.
// Empty: stderr again. Safe on every thread.
void write_to(std::string path);

// From now on lines go to syslog, under this name, instead of stderr. Safe on every thread.
void write_to_syslog(const char* program);

// What a line on stderr starts with to get this level as its priority in the journal, such as "<4>". Empty unless stderr
// is connected to the journal.
std::string_view journal_prefix(Level level);

// From now on the last 256 KiB of lines stay in memory, too. Safe on every thread.
void keep_recent();
std::string recent();

}  // namespace gfs::log
