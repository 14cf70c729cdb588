// Endpoint: what a node serves only while it leads, and requests that another node answers.
#include <utility>

#include "bus/endpoint.h"

namespace gfs::bus {

namespace {

// Kinds of requests that are passed on.
constexpr std::size_t kPassedMax = 256;

}  // namespace

void Endpoint::end_lead(const Error& why) {
  leads_ = false;
  lead_confirmed_.reset();
  lead_guard_ = {};
  led_methods_.clear();
  for (auto& [task, one] : std::exchange(led_, {})) {
    if (one.id != 0) handler_deadlines_.remove(one.deadline);
    handlers_.cancel(task);
    if (one.id != 0) answer(one.from, one.id, 0, fail(Error(why)));
  }
  for (Waiting& one : std::exchange(waiting_, {})) answer(one.from, one.id, 0, fail(Error(why)));
}

void Endpoint::answer_led(Waiting reply) {
  if (!unsure_ || !unsure_() || reply.arrived < lead_confirmed_)
    return answer(reply.from, reply.id, reply.index, std::move(reply.result));
  if (reply.index == 0 && index_) reply.index = index_();  // of now: the state goes on meanwhile
  if (waiting_.size() < options_.handlers_max) waiting_.push_back(std::move(reply));
}

void Endpoint::confirm_lead(Instant at) {
  if (at <= lead_confirmed_) return;
  lead_confirmed_ = at;
  if (waiting_.empty()) return;
  for (Waiting& one : std::exchange(waiting_, {})) answer_led(std::move(one));
}

void Endpoint::release_answers() {
  for (Waiting& one : std::exchange(waiting_, {})) answer(one.from, one.id, one.index, std::move(one.result));
}

void Endpoint::decline(const Peer& from, const Envelope& header, const Error& why) {
  if (header.type == MessageType::request) answer(from, header.id, 0, fail(Error(why)));
}

void Endpoint::pass_on(const Address& to, const Peer& from, Envelope header, Frames frames) {
  if (header.type != MessageType::request || header.deadline_ms == 0) return;
  if (handlers_.size() >= options_.handlers_max)
    return decline(from, header, Error{Code::overloaded, "too many requests are being served", {}});
  const std::uint64_t id = header.id;
  const Duration left = std::chrono::milliseconds(header.deadline_ms);
  auto index = std::make_shared<std::uint64_t>(0);
  handlers_.spawn(ask_for(to, std::move(header), std::move(frames), left, index),
                  [this, from, id, index](Result<Answer> result) { answer(from, id, *index, std::move(result)); });
}

Task<Endpoint::Answer> Endpoint::ask_for(Address to, Envelope header, Frames frames, Duration left,
                                         std::shared_ptr<std::uint64_t> index) {
  if (passed_kinds_.size() >= kPassedMax && !passed_kinds_.contains(header.kind))
    co_await fail(Code::unknown_kind, "{} does not pass on {}", options_.program, header.kind.substr(0, 64));
  // The call may outlive this task, and keeps only a view of its kind.
  const std::string_view kind = *passed_kinds_.insert(header.kind.substr(0, 64)).first;
  Outgoing out{kind, std::move(frames.body), std::move(frames.payload), {}, static_cast<Role>(header.role)};
  CallOptions options;
  options.deadline = left;
  options.request = header.request;
  options.index = std::move(index);
  Frames reply = co_await start_call(Peer::at(to), std::move(out), std::move(options));
  co_return Answer{std::move(reply.body), std::move(reply.payload)};
}

}  // namespace gfs::bus
