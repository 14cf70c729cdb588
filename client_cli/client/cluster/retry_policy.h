// What follows a failed try: the next try, or the operation's final error.
//
// A table, by kind of error (Code) and by what was tried, says what changes before the next try, whether it comes at
// once or after a pause, and how many failures of this kind in a row end the operation. The operation's deadline bounds
// everything anyway. Progress (a newer version, another chunk) resets the counts. Errors that a repeat cannot help,
// above all bytes that do not match their checksums, end the operation.
//
// Pure values; time is an argument.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/id.h"
#include "base/random.h"
#include "base/result.h"
#include "base/time.h"
#include "bus/retry.h"

namespace gfs::client {

enum class Trying : std::uint8_t {
  write,   // WriteChunk, SyncChunk
  append,  // AppendChunk
  read,    // ReadChunk, ChunkLength
  master,  // any question to the master
};

// What is different about the next try. A mutation always keeps its id, and its bytes are pushed again, because staged
// bytes expire.
enum class Change : std::uint8_t {
  give_up,      // repeating will not help
  nothing,      // the same again
  first_hop,    // the bytes are pushed to another member first
  primary,      // the master hears which server is unreachable, and gives another primary
  layout,       // the master gives the current layout
  replica,      // another replica; when all have failed, the current layout
  space,        // the master is asked for members that can write
  chunk,        // the file's next chunk
  predecessor,  // once the append before this one has an outcome
};

enum class Pause : std::uint8_t {
  none,
  first_none,  // at once the first time, then growing pauses
  growing,     // 20 ms to 1 s, with jitter
  apart,       // the same up to 5 s: all clients lost the master at the same time, and must not return at the same time
};

struct Rule {
  Change change = Change::give_up;
  Pause pause = Pause::growing;
  // This many failures of this kind in a row (Change::primary: this many different primaries) end the operation;
  // 0: only the deadline does.
  unsigned in_a_row = 0;
  bool operator==(const Rule&) const = default;
};

Rule rule_of(Trying what, Code code);

// Whether the same question to the master may succeed later.
inline bool master_may_recover(Code code) { return rule_of(Trying::master, code).change != Change::give_up; }
// Whether a read that failed like this may succeed at another replica, or later at the same one.
inline bool read_may_recover(Code code) { return rule_of(Trying::read, code).change != Change::give_up; }

// Counts the failures of each kind since the last progress. For unreachable primaries it counts different servers:
// while the primary is the same, the master has not decided yet; and another primary is no progress until it is
// reached.
class InARow {
 public:
  // Counts a failure and says whether the rule allows another try. `primary`: the primary that was called; nil if the
  // call was to another node.
  bool again(Code code, const Rule& rule, ServerId primary = {}) {
    if (rule.change == Change::give_up) return false;
    unsigned& failures = failures_[static_cast<std::size_t>(code) % failures_.size()];
    if (rule.change != Change::primary) {
      ++failures;
      if (!primary.nil()) failures_[static_cast<std::size_t>(Code::unreachable)] = 0;  // it was reached
    } else if (!primary.nil() && (failures == 0 || primary != unreachable_)) {
      ++failures;
      unreachable_ = primary;
    }
    return rule.in_a_row == 0 || failures < rule.in_a_row;
  }
  void forward() {
    unsigned unreachable = failures_[static_cast<std::size_t>(Code::unreachable)];
    failures_.fill(0);
    failures_[static_cast<std::size_t>(Code::unreachable)] = unreachable;
  }

 private:
  std::array<unsigned, 64> failures_{};  // by code
  ServerId unreachable_;                 // the latest
};

// The pauses of one operation: about 20 ms, 40 ms, ... up to one second, or up to five.
class Backoff {
 public:
  Duration next(Random& random) { return kPauses.delay(attempt_++, random); }
  // The pause after a failure whose rule says `pause`; zero: none. `left`: the time until the operation's deadline. A
  // pause longer than a second takes at most half of it.
  Duration before_next(Pause pause, Random& random, Duration left = Duration::max()) {
    if (pause == Pause::apart) return std::min(kApart.delay(attempt_++, random), std::max<Duration>(left / 2, 1s));
    if (pause == Pause::none || (pause == Pause::first_none && !hurried_)) {
      hurried_ = true;
      return Duration::zero();
    }
    return next(random);
  }

 private:
  static constexpr bus::Retry kPauses{bus::Retry::Kind::jittered, 20ms, 1s, 0};
  static constexpr bus::Retry kApart{bus::Retry::Kind::jittered, 20ms, 5s, 0};
  int attempt_ = 0;
  bool hurried_ = false;
};

// The failed tries of one operation, for its final error.
class Attempts {
 public:
  // The final error begins with `what`: "write of 5 bytes at 0 of /a".
  explicit Attempts(std::string what) : what_(std::move(what)) {}

  // A step failed that changes nothing when it fails (locating, pushing, reading).
  void failed(std::string_view server, const Error& error);
  // A step failed that may have done the work all the same.
  void failed_with_effect(std::string_view server, const Error& error);
  // Now it is known that no try so far did the work, or ever will.
  void none_happened() { unknown_.reset(); }

  unsigned tries() const { return tries_; }  // that failed

  // The final error. `last` is the error of the step just noted.
  Error give_up(const Error& last) const;

 private:
  static constexpr std::size_t kStepsMax = 32;  // the first one and the latest ones are kept

  void note(Reason reason);

  std::string what_;
  std::vector<Reason> steps_;
  unsigned tries_ = 0;
  std::optional<Code> unknown_;                 // the error of a try that may have happened
  std::optional<Code> latest_, before_latest_;  // of the last two tries
};

// Whether an operation that failed with this code may succeed later, when servers or the network have recovered.
bool is_temporary(Code code);

}  // namespace gfs::client
