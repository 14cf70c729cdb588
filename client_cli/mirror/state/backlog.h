// Backlog: the names that the mirror still has to look at, and the work in progress.
//
// Each piece of work remembers the event position that caused it, and passes it on to the work that it creates. The
// cursor never moves past the oldest of these positions, so a restarted mirror finds all unfinished work again. Work that
// failed waits here for its retry and holds up no other name.
//
// Memory is bounded: when too many names wait, a walk of their directory replaces them. One thread.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/runtime/executor.h"
#include "base/runtime/wait_list.h"
#include "bus/messages/events.h"

namespace gfs::mirror {

enum class Lane : std::uint8_t {
  compare,  // look up one name on both sides
  walk,     // compare everything below a directory
  resume,   // continue a walk
  small,    // copy a small file, together with others
  file,     // copy a file in blocks
  log,      // copy the new records of a log
};

// Why a file must be compared by content even if it has the size and time of its copy.
enum class Doubt : std::uint8_t {
  none,
  routine,  // a scan verifies the whole tree
  changed,  // an event, or the copy, shows a change
};

inline bool is_lack_of_space(Code code) { return code == Code::no_space || code == Code::quota_exceeded; }

struct Work {
  static constexpr bus::EventPosition kRoutine{UINT64_MAX, 0, 0};  // may be forgotten at a restart

  std::string name;
  bus::EventPosition since = kRoutine;  // the position before the event that caused the work
  Doubt doubt = Doubt::none;
  bool deep = false;           // the contents of a directory must be compared, too
  bool scan = false;           // it is part of a comparison of the whole tree, and yields to other work
  bool alone = false;          // the file could not be read, and must not delay a batch again
  bool has_companion = false;  // a journal or a log of the file has changed
  bool expired = false;        // an expiry policy or a consumer group has removed the name
  bool replaces = false;       // the target had the name when it was compared
  std::uint64_t size = 0;      // in Lane::small
  std::string after = {};      // in Lane::resume

  std::uint32_t failures = 0;
  bool held = false;         // the removal waits for `mirror allow`
  bool postponed = false;    // it waits for the Pacer, or for the removal of its database
  bool lacks_space = false;  // that is why the last attempt failed
  std::uint64_t needs = 0;   // bytes that must be free in the target before the next attempt
  std::string problem = {};  // why the last attempt failed
  Instant not_before{};

  Lane lane = Lane::compare;
  std::uint64_t id = 0;  // increases in the order of arrival

  // Returns work for another name with the same cause.
  Work derive(std::string other) const;
};

class Backlog {
 public:
  Backlog(Executor& executor, std::uint64_t memory) : executor_(executor), memory_(memory) {}

  // Merges the work with any that waits for the same name in this lane.
  void add(Lane lane, Work work);
  // Starts up to `most` pieces of work that are due and that `wanted` accepts. The caller must finish() each one.
  std::vector<Work> take(Lane lane, std::size_t most, const std::function<bool(const Work&)>& wanted = {});
  // Starts work that did not wait here.
  Work begin(Work work);
  // Ends the work. After an error it waits for a retry, with a delay that grows.
  void finish(Work work, const Result<>& result = {});
  // Ends the work, and keeps it until release_held().
  void hold(Work work);
  void release_held();
  // Ends the work, and keeps it until then, or until the next event of its name.
  void postpone(Work work, Instant until);
  // Makes failed work due, because the target has come back.
  void hurry();
  // Returns the copies at and below a name to Lane::compare, including those that were started in Lane::file and
  // Lane::log. The caller cancels these.
  void recall(const std::string& name);
  // A directory was renamed at the target. The doubts about its entries follow it.
  void carry_doubts(const Work& from, const std::string& to);

  // All events up to this position have been turned into work.
  void advance(bus::EventPosition position) { position_ = position; }
  bus::EventPosition position() const { return position_; }

  struct Summary {
    bus::EventPosition read;  // position()
    bus::EventPosition done;  // the work of all events up to here is finished
    std::uint64_t names = 0, failing = 0, held = 0;
    bool scanning = false;
    bool lacks_space = false;
    bool stuck = true;  // all remaining work is held, or has failed three times
    std::string problem;
  };
  Summary summary() const;
  bool empty() const;
  // Whether nothing runs, and nothing waits that is not postponed.
  bool is_idle() const;
  std::size_t waiting(Lane lane) const { return lanes_[static_cast<std::size_t>(lane)].size(); }
  bool is_waiting(Lane lane, const std::string& name) const;
  // A walk starts while few copies wait, and pauses when many do. The margin saves listing a page again for a few names.
  bool has_few_copies() const { return bytes_in(kCopyLanes) <= memory_ / 8; }
  bool has_many_copies() const { return bytes_in(kCopyLanes) > memory_ / 4; }
  std::uint64_t finished() const { return finished_; }
  std::uint64_t failed() const { return failed_; }

  // Ends when work was added or finished, or at the next wake().
  Future<void> changed() { return changed_.wait(); }
  void wake() { changed_.tell(); }

 private:
  using Queue = std::map<std::string, Work>;

  void insert(Work work);
  Work extract(Lane lane, Queue::iterator at);
  void defer(Work work, Duration delay);
  void collapse();
  std::uint64_t bytes_in(std::span<const Lane> lanes) const;
  Queue& queue(Lane lane) { return lanes_[static_cast<std::size_t>(lane)]; }
  std::vector<std::string> names_at_or_below(Lane lane, const std::string& top);

  static constexpr std::size_t kLanes = 6;
  static constexpr std::array kCopyLanes{Lane::small, Lane::file, Lane::log};

  Executor& executor_;
  const std::uint64_t memory_;
  std::array<Queue, kLanes> lanes_;
  std::array<std::uint64_t, kLanes> bytes_{};
  std::map<std::uint64_t, Work> running_;
  // The names of recently finished work with doubts. It may have met a rename whose event had not been read yet.
  std::deque<std::string> doubted_;
  bus::EventPosition position_;
  std::uint64_t last_id_ = 0, finished_ = 0, failed_ = 0;
  WaitList<> changed_;
};

}  // namespace gfs::mirror
