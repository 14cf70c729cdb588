#include "master/log/consensus/group_message.h"

#include <algorithm>

namespace gfs::master {

bus::GroupMessage packed(const raft::Message& message) {
  bus::GroupMessage out;
  out.what = static_cast<std::uint8_t>(message.kind);
  out.from = message.from;
  out.to = message.to;
  out.term = message.term;
  out.trial = message.trial;
  out.handed = message.handed;
  out.granted = message.granted;
  out.index = message.index;
  out.log_term = message.log_term;
  out.at = message.at;
  out.entries_term = message.entries_term;
  out.commit = message.commit;
  out.stamp = message.stamp;
  for (const raft::MembersAt& one : message.members)
    out.members.push_back({one.index, one.members.voters, one.members.learners});
  return out;
}

std::optional<raft::Message> unpacked(const bus::GroupMessage& message) {
  using enum raft::Message::Kind;
  if (message.what < static_cast<std::uint8_t>(ask_vote) || message.what > static_cast<std::uint8_t>(campaign))
    return std::nullopt;
  std::uint64_t bytes = 0;
  for (std::uint32_t size : message.sizes) bytes += size;
  if (bytes != message.payload.size() || message.sizes.size() > kEntriesAtOnce) return std::nullopt;
  raft::Message in;
  in.kind = static_cast<raft::Message::Kind>(message.what);
  in.from = message.from;
  in.to = message.to;
  in.term = message.term;
  in.trial = message.trial;
  in.handed = message.handed;
  in.granted = message.granted;
  in.index = message.index;
  in.log_term = message.log_term;
  in.at = message.at;
  in.entries_term = message.entries_term;
  in.count = message.sizes.size();
  in.commit = message.commit;
  in.stamp = message.stamp;
  for (const bus::GroupMessage::Members& one : message.members) {
    raft::Members members{one.voters, one.learners};
    std::ranges::sort(members.voters);
    std::ranges::sort(members.learners);
    in.members.push_back({one.index, std::move(members)});
  }
  return in;
}

}  // namespace gfs::master
