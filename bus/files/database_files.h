// The names of the files that belong to a database: its journal, its write-ahead log and the index of that log.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gfs {

// Returns the names that the companions of a database can have. These functions also accept paths.
std::vector<std::string> companions_of(const std::string& name);
// Returns the main file to which a file with this name would belong.
std::optional<std::string> main_file_of(std::string_view name);
// Whether a companion is worth copying. SQLite rebuilds the index of its log, which programs map into their memory.
bool is_copied_companion(std::string_view name);

// Whether these first bytes are those of an SQLite database.
bool is_sqlite_database(std::string_view start);

}  // namespace gfs
