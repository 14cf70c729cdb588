// LeaderRequests: the requests that a node serves only while it leads its group.
//
// It holds their handlers, cancels running requests when the leadership ends, and delays replies while the node is not
// sure that it still leads, or while they must not show a change yet.
//
// Owned by Endpoint.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "bus/deadlines.h"
#include "bus/handler.h"

namespace gfs::bus {

class LeaderRequests {
 public:
  struct Running {
    Peer from;
    std::uint64_t id = 0;  // 0: the sender wants no reply
    Deadlines::Mark deadline;
  };
  struct Reply {
    Peer to;
    std::uint64_t id = 0, index = 0;
    Instant arrived;  // the request
    Result<EncodedReply> result;
  };
  // What this class needs of its endpoint.
  struct Hooks {
    std::function<void(Reply)> send;
    std::function<void(std::uint64_t task, const Running&)> cancel;
    std::function<std::uint64_t()> log_index;
  };
  using Guard = std::function<Result<>(std::string_view kind, Role sender)>;

  LeaderRequests(Hooks hooks, std::size_t delayed_max) : hooks_(std::move(hooks)), delayed_max_(delayed_max) {}

  // Handlers that are added from now on belong to this leadership. They take precedence over the permanent ones.
  void begin() { leads_ = true; }
  // Removes these handlers. Running requests and delayed replies end with the error.
  void end(const Error& why);
  // Sets a check for each request of this leadership.
  void set_guard(Guard guard) { guard_ = std::move(guard); }

  // Replies are delayed while `unsure` returns true, until release() or confirm().
  void delay_while(std::function<bool()> unsure) { unsure_ = std::move(unsure); }
  void release();
  // The node still led at this time, which is enough for the requests that had arrived by then.
  void confirm(Instant at);

  // No reply that is ready from now on is sent before resume(), whether or not the node is sure that it leads.
  void hold() { is_held_ = true; }
  void resume();
  bool is_held() const { return is_held_; }
  // Postpones other output until resume(). It is dropped if the leadership ends first.
  void after_hold(std::function<void()> send) { held_output_.push_back(std::move(send)); }

  // For Endpoint.
  bool leads() const { return leads_; }
  void add(std::string_view kind, Handler handler) { handlers_[std::string(kind)] = std::move(handler); }
  const Handler* find(const std::string& kind) const;
  Result<> admit(std::string_view kind, Role sender) const { return guard_ ? guard_(kind, sender) : Result<>(); }
  void started(std::uint64_t task, Running request) { running_[task] = std::move(request); }
  // Returns false if the task did not serve a request of this leadership.
  bool ended(std::uint64_t task) { return running_.erase(task) > 0; }
  void reply(Reply reply);
  // Forgets all requests, without replies.
  void stop();

 private:
  const Hooks hooks_;
  const std::size_t delayed_max_;
  std::function<bool()> unsure_;
  Guard guard_;

  bool leads_ = false, is_held_ = false;
  std::optional<Instant> confirmed_;
  std::unordered_map<std::string, Handler> handlers_;
  std::map<std::uint64_t, Running> running_;  // by task
  std::deque<Reply> delayed_, held_;
  std::vector<std::function<void()>> held_output_;
};

}  // namespace gfs::bus
