// CaseAliases: finds the spelling that a case-insensitive file system, such as exFAT, lists for a path.
#pragma once

#include <string>
#include <unordered_map>

#include "base/result.h"

namespace gfs::transfer {

// Returns a key that is equal for names that differ only in case.
std::string folded(std::string_view name);

class CaseAliases {
 public:
  // For a path that its directory did not list: returns the listed path that refers to the same entry, or an empty string
  // if the path does not exist. Fails with `conflict` if the path exists, but no listed name differs only in case.
  Result<std::string> find(const std::string& path);
  // For a caller that makes all changes itself, and checks each path before it creates it: returns false if the last name
  // belongs to an entry with another spelling.
  Result<bool> is_spelled_as(const std::string& path);
  // Call this when a directory has moved.
  void forget() { spellings_.clear(); }

 private:
  // The latest directory in which an alias was needed, and its names by their lowercase form.
  std::string directory_;
  std::unordered_map<std::string, std::string> names_;
  std::unordered_map<std::string, std::string> spellings_;  // last names, by lowercase path
};

}  // namespace gfs::transfer
