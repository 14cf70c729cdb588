// ApplyBatcher: sends a primary's mutations to the other members. Mutations for the same member that are ordered in one
// turn of the loop share one message. Each has its own result. A message belongs to the trace of its first mutation, so
// one whose trace is sampled begins a new message.
//
// Owned by PrimaryOrder; lives on its executor's thread.
#pragma once

#include <map>
#include <vector>

#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "bus/messages/cluster/chunk_replicas.h"

namespace gfs::chunkserver {

class ApplyBatcher {
 public:
  static constexpr std::size_t kOrdersMax = 64;           // in one message
  static constexpr std::uint64_t kBytesMax = 512u << 10;  // of mutations in one message

  ApplyBatcher(bus::Endpoint& endpoint, Duration deadline) : endpoint_(endpoint), deadline_(deadline) {}
  ApplyBatcher(const ApplyBatcher&) = delete;
  ApplyBatcher& operator=(const ApplyBatcher&) = delete;
  ~ApplyBatcher() { endpoint_.executor().cancel(flush_); }

  struct Member {
    bus::Address address;
    ServerId server;
    auto operator<=>(const Member&) const = default;
  };
  Task<bus::ApplyWrite::Reply> apply(Member to, bus::ApplyWrite ask);

 private:
  struct Order {
    bus::ApplyWrite ask;
    Promise<bus::ApplyWrite::Reply> reply;
    trace::Ref span = trace::current;
  };

  void flush();
  Task<> send(Member to, std::vector<Order> orders);

  bus::Endpoint& endpoint_;
  const Duration deadline_;
  std::map<Member, std::vector<Order>> waiting_;
  TimerId flush_ = 0;
  TaskGroup tasks_;
};

}  // namespace gfs::chunkserver
