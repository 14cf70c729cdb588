// Follower: keeps a copy of a master's state by following its log.
//
// It begins with the newest checkpoint, or with an empty state if there is none. Then it asks for the log after that,
// again and again. The master holds a call until it has new entries, so the copy is one round trip behind.
//
// The copy always equals the master's state at some index: entries are applied in order, without a gap. It never mixes
// two logs. If the cluster, the log's epoch, or the last applied entry turn out to be different, the copy is dropped,
// with a line in the program's log, and the follower starts over.
//
// Failed calls are repeated for ever, with pauses of up to two seconds. If the master has others beside it, and nothing
// new can be had from it for three seconds, the follower goes on with the next one, after the entry that it has: in a
// group all logs have the same committed entries. A master that lacks some of them is waited for.
//
// Nothing is kept on disk, unless it has a KeptCopy: then it goes on after a restart with what it had, also without any
// master.
//
// Owned by Shadow; lives on its loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/cluster/shadow_master.h"
#include "master/files/shadow/kept_copy.h"
#include "master/files/shadow/masters_to_follow.h"
#include "master/log/checkpoint/checkpoint_format.h"
#include "master/state/state.h"

namespace gfs::master {

class Follower {
 public:
  struct Settings {
    bus::Address master;               // followed first
    std::vector<bus::Address> others;  // of the same cluster; more are learnt from the master
    Duration wait = 250ms;             // the master holds a call this long if it has no new entries
    Duration call_deadline = 5s;       // of a call, in addition
  };

  // `kept`: outlives this; null: nothing is kept.
  Follower(bus::Endpoint& endpoint, Settings settings, KeptCopy* kept = nullptr);

  // Before run(), with a KeptCopy: its errors.
  Task<> open();
  // Runs until it is cancelled. Ends if the copy on the disk cannot be trusted any more.
  Task<> run();

  // Null until the copy has once caught up with the master, and again after a new start.
  const MasterState* state() const { return caught_up_ ? &*state_ : nullptr; }
  // False while a checkpoint that it has fetched is not on its disk yet: what is there is older, or incomplete.
  bool kept() const { return !unkept_; }
  // The reason why there is no state yet, for a message.
  std::string lack() const;
  // The copy lacks nothing that is older than this. It grows while the master itself hears nothing from its group.
  Duration behind() const { return now() - known_at_; }
  // The last log entry in the copy, and the log's epoch and term.
  std::uint64_t index() const { return index_; }
  std::uint64_t epoch() const { return epoch_; }
  std::uint64_t term() const { return term_; }
  const bus::Address& master() const { return masters_.current(); }
  const std::vector<bus::Address>& masters() const { return masters_.all(); }
  std::uint64_t chunk_size() const { return chunk_size_; }
  std::uint64_t checkpoints_loaded() const { return checkpoints_loaded_; }
  std::uint64_t restarts() const { return restarts_; }

 private:
  Instant now() const { return endpoint_.executor().now(); }
  Task<> follow();
  Task<> greet();
  // Asks the master once, and applies the answer.
  Task<> step();
  // Checks that the answer continues the same log. `complete_at`: the master had everything then; nothing: it does not
  // know.
  Result<> check(const bus::ShipLog::Reply& reply, std::optional<Instant> complete_at);
  Result<> check_epoch(std::uint64_t epoch);
  Task<> apply(const bus::ShipLog::Reply& reply);
  // On the disk, too.
  Task<> keep(std::vector<std::string> entries);
  Task<> keep_checkpoint();
  // The copy has all that the master has. unavailable: that may be old.
  Result<> note_level(std::optional<Instant> complete_at);
  Task<> load_checkpoint();
  // Repeats until there is an answer. not_found: the checkpoint was removed.
  Task<bus::FetchCheckpoint::Reply> fetch(std::uint64_t index, std::uint64_t offset);
  Result<> adopt(const CheckpointHeader& header, Result<MasterState> loaded);
  // The master has another log. The copy is dropped only if all masters have. Returns the error to end with.
  std::unexpected<Error> reject(std::string why);
  // Drops the copy. Returns the error to end with.
  std::unexpected<Error> start_over(std::string why);
  void note_failure(const Error& error);
  void note_served();
  // Nothing new could be had from the master for so long that another one is asked.
  bool gives_up() const;

  // Set once.
  bus::Endpoint& endpoint_;
  const Settings settings_;
  KeptCopy* const kept_;

  // State: whom it follows.
  MastersToFollow masters_;
  Instant served_at_{};  // by any master

  // State: the copy.
  std::optional<MasterState> state_;
  std::uint64_t chunk_size_ = 0;
  std::uint64_t epoch_ = 0;  // 0: unknown
  std::uint64_t term_ = 0;
  std::uint64_t index_ = 0;
  std::uint32_t digest_ = 0;  // of the last applied entry; 0: unknown
  Instant grown_at_{};        // that entry was received then
  bool caught_up_ = false;
  Instant known_at_;

  // State: progress.
  bool unkept_ = false;   // the disk does not have the state yet
  bool broken_ = false;   // the copy on the disk cannot be trusted
  bool failing_ = false;  // since the last answer
  std::string last_error_;
  std::uint64_t fetched_ = 0, to_fetch_ = 0;  // bytes of a checkpoint
  std::uint64_t goal_ = 0;                    // the master's last entry, as of its last answer
  std::uint64_t checkpoints_loaded_ = 0, restarts_ = 0;
};

}  // namespace gfs::master
