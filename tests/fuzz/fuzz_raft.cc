// Fuzz target: a master receives arbitrary messages from members and non-members. It must never crash, and its
// committed entries must never change.
#include <cstdint>
#include <cstdlib>
#include <vector>

#include "master/log/consensus/raft/raft.h"

namespace {

using namespace gfs;
using namespace gfs::master::raft;

// Produces small numbers, because large numbers are rejected immediately.
class Tape {
 public:
  Tape(const std::uint8_t* data, std::size_t size) : at_(data), end_(data + size) {}
  bool done() const { return at_ == end_; }
  std::uint64_t next(std::uint64_t below) { return done() ? 0 : *at_++ % below; }

 private:
  const std::uint8_t* at_;
  const std::uint8_t* end_;
};

Members members_from(Tape& tape) {
  Members members;
  const std::uint64_t mask = tape.next(64);
  for (std::uint64_t id = 1; id <= 3; ++id) {
    if ((mask >> id & 1) != 0) members.voters.push_back({id});
  }
  if (members.voters.empty()) members.voters.push_back({2});
  return members;
}

Message message_from(Tape& tape, Instant now) {
  Message message;
  message.kind = static_cast<Message::Kind>(1 + tape.next(6));
  message.from = {1 + tape.next(4)};
  message.to = {1};
  message.term = tape.next(8);
  message.trial = tape.next(2) != 0;
  message.handed = tape.next(4) == 0;
  message.granted = tape.next(2) != 0;
  message.index = tape.next(12);
  message.log_term = tape.next(8);
  message.at = tape.next(12);
  message.entries_term = tape.next(8);
  message.count = tape.next(4);
  message.commit = tape.next(12);
  message.stamp = now.time_since_epoch().count() - static_cast<std::int64_t>(tape.next(4)) * 1'000'000;
  if (tape.next(8) == 0) message.members.push_back({message.index + 1, members_from(tape)});
  return message;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  Tape tape(data, size);
  Instant now{1h};
  Raft::Kept kept;
  kept.members = {{0, {.voters = {{1}, {2}, {3}}, .learners = {}}}};
  Raft raft({1}, std::move(kept), {}, 1, now);
  std::uint64_t commit = 0, term = 0;
  bool writing = false;
  while (!tape.done()) {
    now += std::chrono::milliseconds(tape.next(64));
    switch (tape.next(8)) {
      case 0:
        raft.tick(now);
        break;
      case 1:
        (void)raft.propose(1);
        break;
      case 2:
        if (writing) raft.written(now);
        writing = !writing && raft.next_write().has_value();
        break;
      case 3:
        for (std::uint64_t id = 2; id <= 3; ++id) {
          if (const Raft::Range due = raft.due({id}); !due.empty()) (void)raft.append({id}, due.last, now);
        }
        break;
      case 4:
        if (!writing && raft.wanted()) raft.installed(Raft::Checkpoint(*raft.wanted()), now);
        break;
      default:
        (void)raft.receive(message_from(tape, now), now);
    }
    (void)raft.take_messages();
    if (raft.commit() < commit || raft.term() < term || raft.commit() > raft.last()) std::abort();
    commit = raft.commit();
    term = raft.term();
  }
  return 0;
}
