// Settings of one Filesystem, and what it says of reads that may be old.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "base/time.h"
#include "base/trace/settings.h"
#include "bus/bus.h"
#include "bus/security/keyring.h"

namespace gfs::client {

struct Settings {
  bus::Address master;                 // of any master; several have commas between them
  std::shared_ptr<bus::Keyring> keys;  // of a cluster with keys (keyring_of); null: it has none
  std::vector<bus::Address> shadows;   // asked while the master does not answer; only with stale_ok
  // Shadows of the master may answer reads, and so may replicas that have not heard from the master for long. What is
  // read may then be old; Filesystem::take_staleness says how old. Without it, a shadow's answer is an error (refused).
  bool stale_ok = false;
  Duration deadline = 30s;            // of one operation, retries included
  Duration call_deadline = 5s;        // of one try
  std::uint64_t window = 8ull << 20;  // bytes in flight per file
  std::uint64_t fragment = 1ull << 20;
  std::uint64_t read_ahead = 4ull << 20;
  Duration layout_age = 30s;   // a cached layout is used this long
  trace::Settings trace = {};  // for Blocking. A program with a loop of its own makes a trace::Tracer on that thread
  bool metered = false;        // the link is paid by the byte: an idle client sends less, and notices failures later
};

// From a key file, as `gfs-cli join` writes it. The errors are those of bus::KeyFile::load().
Result<std::shared_ptr<bus::Keyring>> keyring_of(const std::string& path);

// Reads GFS_METERED. invalid_argument: it is neither 0 nor 1.
Result<bool> metered_from_environment();

// Where a user's own key is: ~/.config/gfs/key. Empty: there is no home.
std::string own_key_path();
// Takes the key in this file, or, if `path` is empty, one's own: that only if it is there and of the cluster that
// `settings.master` names. Without a master those of the key are asked. Returns the key's file; empty: none is used.
Result<std::string> use_key(Settings& settings, std::string path);

// A read was answered by this shadow of the master, and was at most `behind` old.
struct Staleness {
  bus::Address shadow;
  Duration behind{};
};

}  // namespace gfs::client
