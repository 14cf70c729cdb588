// EventBuilder: turns applied ops into events. docs/guide/events.md lists the kinds.
//
// It looks at the state right before an op is applied and right after it, so an event says what really happened, with
// the paths of that moment. An op that repeats an earlier request, or changes nothing, gives no event. Deterministic:
// the same log gives the same events at every replay. Changes that a mount can make too are drafted by FileEvents.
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
#include "master/state/chunks/chunk.h"
#include "master/state/client_sessions.h"
#include "master/state/file_events.h"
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
  void after(const Op& op, const Decision& decision, std::vector<bus::Event> drafts) override;

  const MasterState& state() const { return state_; }
  // The events since the last call, in the order of the log.
  std::vector<bus::Event> take() { return std::exchange(events_, {}); }

  // For the remember() and report() functions of ops (op_traits.h).

  // What the op may change, as it was before.
  struct Before {
    std::optional<Chunk> chunk;
    std::uint64_t value = 0;       // size or number of replicas
    bool changes = false;          // the op changes something
    std::size_t path_existed = 0;  // bytes of the path that existed
    std::vector<InodeId> files;    // that the op affects
    std::string machine;           // of a server that the op removes
  };

  Before& earlier() { return before_; }
  // Returns {0} if the path does not exist.
  InodeId find(std::string_view path) const;
  std::optional<Chunk> chunk(ChunkHandle handle) const;
  static std::string_view parent_of(std::string_view path);

  // Each adds an event, and returns it for further fields.
  bus::Event& add(std::string kind);
  bus::Event& add_of_file(std::string kind, InodeId inode);
  bus::Event& add_of_chunk(std::string kind, ChunkHandle handle);

  // Adds an event that exists from log level 8 on.
  void add_for_audit(std::string kind, std::string path, std::string reason = {});
  // For ops that create missing directories.
  void remember_existing(std::string_view path);
  void report_made_directories(std::string_view path);
  void report_lease(ChunkHandle handle);

 private:
  // One op may make many directories: each of the first kMadeMax gets an event, and the last one.
  static constexpr std::size_t kMadeMax = 64;

  void add_draft(bus::Event draft);
  // Adds what the events of report() have in common: the directories of names, and the other names of changed files.
  void complete_events(std::size_t from);
  // Ops report addresses. This makes offsets of them.
  void leave_out_gaps(bus::Event& event) const;
  void fill_in_parents(bus::Event& event) const;
  template <class T>
  void report_quota(const T& op, const Decision& decision);

  MasterState& state_;
  Before before_;
  bool had_snapshots_ = false;  // their directory existed before the op
  std::string by_;              // who made the change
  std::vector<bus::Event> events_;
};

// The name of a chunkserver's machine, for Event::machine. Empty if the server is unknown.
std::string server_name(const MasterState& state, ServerId server);

}  // namespace gfs::master
