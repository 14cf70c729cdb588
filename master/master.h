// Master: the composition root of the master process.
//
// It creates a Replica, and a Leadership for each term as the leader, and decides nothing itself.
// Everything runs on the executor's thread. The same class runs in real clusters, embedded ones and the simulator: only
// the four objects that it gets differ.
#pragma once

#include <memory>
#include <string>

#include "base/disk/disk.h"
#include "base/monitoring/sheet.h"
#include "base/random.h"
#include "base/runtime/executor.h"
#include "bus/bus.h"
#include "bus/messages/cluster/web_page.h"
#include "master/settings.h"

namespace gfs::master {

class Master {
 public:
  // `gossip`: a bus only for the gossip between members; null: this master takes no part in it.
  Master(Executor& executor, Random& random, bus::Bus& bus, Disk& disk, Settings settings, bus::Bus* gossip = nullptr);
  ~Master();  // like kill -9: flushes nothing

  // Locks and opens the directory, replays the log, and listens. A member of a group may follow then, or lead. not_formatted, refused (the directory to format is not
  // empty, or the epoch cannot be adopted), in_use, corrupt (with file, offset and index), wrong_version, read_only.
  Task<> start();
  // Hands the leadership over, if there is somebody. Commits what is queued for the log and stops serving. io_error: the log failed, and queued changes may be lost.
  Task<> stop();

  bus::ListenAt listening() const;  // after start()
  bool leads() const;
  // Whether the key of Settings::new_admin has yet to reach the log.
  bool is_new_admin_pending() const;

  // For monitoring. The cluster's figures are only there while this master leads.
  Task<> observe(Sheet& sheet);
  // JSON, as `gfs-cli --json status` shows it; of a master that follows, who leads.
  Task<std::string> status();
  // JSON for the page, from the master that leads: the present, or the last hour.
  Task<std::string> overview(bool history);
  // Passes a request of the page to the leader, which authorizes it.
  Task<bus::ViewPage::Reply> view_page(bus::ViewPage ask);
  // Whether requests of clients succeed here. The error says why they do not.
  Result<> ready() const;

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace gfs::master
