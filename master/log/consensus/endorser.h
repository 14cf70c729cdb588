// Endorser: signs this master's endorsement of the masters' keys, and keeps those of all masters that there ever were.
//
//   DATA/endorsements   one in each line (bus/security/endorsement.h)
//
// They are not in the log. Each one proves itself, so masters simply exchange them (GroupSurvey). A backup
// contains them.
//
// Owned by Replica; lives on its loop.
#pragma once

#include <string>
#include <vector>

#include "base/disk/disk.h"
#include "bus/security/introductions.h"

namespace gfs::master {

class Endorser {
 public:
  Endorser(Disk& disk, const bus::Keyring& keys, bus::Endorsements& held) : disk_(disk), keys_(keys), held_(held) {}

  // Also notices if the file lacks something, which save() then writes.
  Task<> load();
  // Signs again if the masters have changed. Returns whether it did.
  bool sign();
  void merge(const std::vector<std::string>& texts);
  std::vector<std::string> texts();
  // Writes the file if anything has changed.
  Task<> save();

 private:
  Disk& disk_;
  const bus::Keyring& keys_;
  bus::Endorsements& held_;
  std::uint64_t generation_ = 0;  // of the keyring, at the last look
  bool changed_ = false;
};

}  // namespace gfs::master
