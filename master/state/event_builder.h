// EventBuilder: turns applied ops into events. docs/guide/events.md lists the kinds.
//
// It looks at the state right before an op is applied and right after it, so an event says what really happened, with
// the paths of that moment. An op that repeats an earlier request, or changes nothing, gives no event. Deterministic:
// the same log gives the same events at every replay.
//
// Owned by EventLog; pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bus/messages/events.h"
#include "master/chunks/chunk.h"
#include "master/state/client_sessions.h"
#include "master/state/op.h"
#include "master/state/state.h"

namespace gfs::master {

class EventBuilder final : public StateObserver {
 public:
  // Observes the state from now on. The state may be assigned to only before this.
  explicit EventBuilder(MasterState& state) : state_(state) { state.observe(this); }
  ~EventBuilder() override { state_.observe(nullptr); }
  EventBuilder(const EventBuilder&) = delete;
  EventBuilder& operator=(const EventBuilder&) = delete;

  void before(const Op& op) override;
  void after(const Op& op, const Decision& decision) override;

  const MasterState& state() const { return state_; }
  // The events since the last call, in the order of the log.
  std::vector<bus::Event> take() { return std::exchange(events_, {}); }

  // For the remember() and report() functions of ops (op_traits.h).

  // What the op may change, as it was before.
  struct Before {
    std::optional<Chunk> chunk;
    InodeId inode;                                        // the inode that loses its name
    std::string inode_kind;                               // the kind of that event: file.removed or dir.removed
    std::uint64_t value = 0;                              // size or number of replicas
    bool changes = false;                                 // the op changes something
    std::size_t path_existed = 0;                         // bytes of the path that existed
    std::vector<InodeId> files;                           // that the op affects
    std::vector<std::pair<InodeId, std::string>> packed;  // as inode and inode_kind, of each file of a pack
  };

  Before& earlier() { return before_; }
  // Returns {0} if the path does not exist.
  InodeId find(std::string_view path) const;
  std::optional<Chunk> chunk(ChunkHandle handle) const;
  static std::string_view parent_of(std::string_view path);
  // "file." or "dir.", followed by `what`.
  std::string kind_of(InodeId inode, std::string_view what) const;

  // Each adds an event, and returns it for further fields.
  bus::Event& add(std::string kind);
  // Keeps all fields except the position and the time.
  void add_draft(bus::Event draft);
  bus::Event& add_of_file(std::string kind, InodeId inode);
  bus::Event& add_of_chunk(std::string kind, ChunkHandle handle);

  // For ops that create missing directories.
  void remember_existing(std::string_view path);
  void report_made_directories(std::string_view path);
  // For ops that may take a name from another inode.
  void remember_replaced(std::string_view path);
  void report_replaced(const std::string& path);
  void report_whole(const std::string& path);
  void report_lease(ChunkHandle handle);

 private:
  // One op may make many directories: each of the first kMadeMax gets an event, and the last one.
  static constexpr std::size_t kMadeMax = 64;

  // Adds what the op's events have in common: the directories of names, and the other names of changed files.
  void complete_events(bool of_rename);
  void fill_in_parents(bus::Event& event) const;
  template <class T>
  void report_quota(const T& op, const Decision& decision);

  MasterState& state_;
  Before before_;
  bool had_snapshots_ = false;  // their directory existed before the op
  std::string by_;              // who made the change
  std::vector<bus::Event> events_;
  std::size_t first_ = 0;  // the op's first event in events_
};

// Bounds the events that one op repeats for hard links, because all its events must fit into one block.
inline constexpr std::size_t kRepeatedBytesMax = 6 << 20;
// Repeats the last event for the other live names of its file, and deducts their size from `budget`.
void repeat_for_other_names(const Namespace& names, std::vector<bus::Event>& events, std::size_t& budget);

}  // namespace gfs::master
