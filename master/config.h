// The master's settings from flags and the TOML file. Pure, except for reading the file.
#pragma once

#include <string>

#include "bus/monitoring/monitor_settings.h"
#include "master/files/shadow/shadow.h"
#include "master/master.h"

namespace gfs::master {

// The flags. A flag overrides the same setting in the file.
struct Options {
  std::string data;
  std::string listen;     // control; events use port + 2, gossip port + 3
  std::string advertise;  // control; empty: the bound address
  std::string follow;     // the addresses of masters, one of which this shadow follows: "pi1,pi2:7600"
  std::string join;       // the address of any master of the group, or a token
  bool recover_alone = false;
  bool format = false;
  std::string restore;  // the file of a backup
  std::string backup_to;
  bool master_is_off = false;
  bool adopt_new_epoch = false;
  std::string epoch;  // to adopt; empty: the next epoch
  bool insecure = false;
  std::string http;  // "HOST:PORT", "off"; empty: four ports after the control address, if that is free
  std::string key;   // of a shadow: the file
  bool new_admin = false;
  bool keys = false;   // with `format`: a cluster with keys, also on a loopback address
  bool keyed = false;  // this master has a key, or is about to get one
  bus::MonitorSettings monitor;
  bus::BusLimits limits;
  std::string alert;  // the address of a webhook, or a command; empty: none
  std::string alert_format = "auto";
};

// Sets the options that the flags left empty, and the settings that only the file has. Errors name file, line and key.
Result<> read_file(const std::string& path, Options& options, Settings& settings);

// Completes addresses and expands `~` in paths. Call it after read_file().
Result<> complete(Options& options);

// Checks and sets addresses and limits. invalid_argument names the flag; refused: an address beyond loopback without
// --insecure.
Result<> apply(const Options& options, Settings& settings);
// The same for a shadow, which has few settings.
Result<ShadowSettings> shadow_from(const Options& options);

}  // namespace gfs::master
