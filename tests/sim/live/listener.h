// Listener: a subscriber of live events, which judges each event, and remembers the last size of each file.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client_cli/client/subscriber.h"
#include "tests/sim/live/growing_file.h"

namespace gfs::sim::live {

class Listener {
 public:
  // With a `directory`, the key of `process` is restricted to it. `files` and `violations` outlive the listener.
  Listener(std::unique_ptr<ClientProcess> process, std::string directory, const std::deque<GrowingFile>& files,
           std::vector<std::string>& violations);

  // Subscribes, and then listens in the background.
  Task<> start();
  // Describes a file whose last size has not arrived; empty: there is none.
  std::string missing() const;
  std::size_t live_events() const { return ids_.size(); }

 private:
  Task<> listen();
  void take(const bus::Event& event);
  Task<> read_up_to(bus::Event event);
  void found(std::string_view checker, const bus::Event& event, std::string_view what);

  const std::unique_ptr<ClientProcess> process_;
  const std::string directory_;
  const std::deque<GrowingFile>& files_;
  std::vector<std::string>& violations_;
  client::Subscriber subscriber_;
  std::map<InodeId, bus::Event> sizes_;  // the last event with a size
  std::set<std::string> ids_;
  TaskGroup tasks_;
};

}  // namespace gfs::sim::live
