// The history of one S3 key, and the search for an order that explains it (Wing and Gong). Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/time.h"

namespace gfs::sim::guarantees {

// The state of a key is its ETag, which is empty while the object is missing.
struct KeyEvent {
  std::string what;
  Instant begun;
  std::optional<Instant> ended;       // without it, the request may take effect at any later time, or never
  std::vector<std::string> expects;   // the states in which it succeeds; empty: all
  bool refused = false;               // the key had none of these states
  std::optional<std::string> writes;  // the state after a success
};

// The object is missing at first. The cost is exponential in the number of concurrent changes.
bool is_linearizable(std::vector<KeyEvent> events);
// One line for each event.
std::string history_text(const std::vector<KeyEvent>& events);

}  // namespace gfs::sim::guarantees
