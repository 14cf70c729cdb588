// Where the log of this process goes besides stderr, or in its place.
#pragma once

#include <string>

namespace gfs::log {

// From now on lines go to the end of this file, which is made with the first of them. It grows to 1 MiB; then it is
// renamed (x.log to x.1.log, in place of the one before) and begun anew. Lines that cannot be written are dropped.
// Empty: stderr again. Safe on every thread.
void write_to(std::string path);

// From now on the last 256 KiB of lines stay in memory, too. Safe on every thread.
void keep_recent();
std::string recent();

}  // namespace gfs::log
