#include "bus/zmq/zmq_dialler.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "bus/address.h"
#include "bus/dial_errors.h"
#include "bus/host_address.h"

namespace gfs::bus {

namespace {

// A peer that neither answers nor refuses within this time counts as unreachable; so does a name server.
constexpr Duration kDialTime = 2s;

std::string text_of(int error, const std::string& number) {
  const std::string to = number.empty() ? "" : " at " + number;
  switch (error) {
    case ECONNREFUSED:
      return fmt::format("{}: there is no listener{}", kRefused, to);
    case ENETUNREACH:
    case EHOSTUNREACH:
    case ENETDOWN:
    case EADDRNOTAVAIL:
      return fmt::format("no route{}", number.empty() ? "" : " to " + number);
    case ETIMEDOUT:
      return fmt::format("no answer{}", to);
    case 0:
      return fmt::format("the connection failed, but there is a listener{}", to);
    default:
      return fmt::format("no connection{}: {}", to, std::strerror(error));
  }
}

LinkLoss loss_of(int error, const std::string& number) {
  return {true, text_of(error, number), error == ECONNREFUSED ? Cause::connection_refused : Cause::unknown};
}

}  // namespace

ZmqDialler::ZmqDialler(EventLoop& loop, HostCache& hosts, Owner& owner, const Address& address)
    : loop_(loop), hosts_(hosts), owner_(owner), address_(address), host_(host_name(address)), check_(loop) {}

Result<> ZmqDialler::start() {
  deadline_ = loop_.now() + kDialTime;
  if (!host_.empty()) untried_ips_ = hosts_.known(host_);
  if (host_.empty() || !untried_ips_.empty()) return next();
  lookup_alive_ = std::make_shared<bool>(true);
  hosts_.find(host_, [this, asking = std::weak_ptr(lookup_alive_)](const Result<HostNumbers>& numbers) {
    if (!asking.expired()) on_found(numbers);
  });
  set_timer(kDialTime);
  return {};
}

void ZmqDialler::on_found(const Result<HostNumbers>& numbers) {
  lookup_alive_.reset();
  if (!numbers) return abandon_attempt({true, numbers.error().message, Cause::unknown_host});
  untried_ips_ = *numbers;
  deadline_ = loop_.now() + kDialTime;
  Result<> dialled = next();
  if (!dialled) abandon_attempt({true, dialled.error().message});
}

Result<> ZmqDialler::next() {
  reached_ = false;
  set_timer((deadline_ - loop_.now()) / static_cast<int>(std::max<std::size_t>(untried_ips_.size(), 1)));
  if (host_.empty()) return owner_.connect_to(address_);
  current_ip_ = std::move(untried_ips_.front());
  untried_ips_.erase(untried_ips_.begin());
  return owner_.connect_to(with_host(address_, current_ip_));
}

void ZmqDialler::reached() {
  reached_ = true;
  set_timer(kDialTime);
}

void ZmqDialler::succeeded() {
  stop();
  if (!host_.empty()) hosts_.note_connected(host_, current_ip_);
}

void ZmqDialler::failed(LinkLoss why) {
  if (why.reason.empty() && reached_)
    why = {true, fmt::format("the connection was {}", kClosedEarly), Cause::handshake_closed};
  if (why.reason.empty() && !address_.starts_with("tcp://")) why = loss_of(ECONNREFUSED, {});
  if (!why.reason.empty()) return abandon_attempt(std::move(why));
  check_.start(host_.empty() ? address_ : with_host(address_, current_ip_),
               [this](int error) { abandon_attempt(loss_of(error, current_ip_)); });
}

// Abandons the current attempt. Tries the next address, or reports the failure if there is none.
void ZmqDialler::abandon_attempt(LinkLoss why) {
  stop();
  // Report a refusal only if every address refused, because callers conclude that no process is listening.
  if (failure_.reason.empty() || failure_.cause == Cause::connection_refused) failure_ = std::move(why);
  while (!untried_ips_.empty()) {
    Result<> dialled = next();
    if (dialled) return;
    failure_ = {true, dialled.error().message};
  }
  if (!current_ip_.empty()) hosts_.note_failed(host_);
  owner_.on_not_dialled(std::exchange(failure_, {}));
}

void ZmqDialler::on_timeout() {
  if (lookup_alive_)
    return abandon_attempt(
        {true, fmt::format("unknown host {}: no name server has answered within 2 s", host_), Cause::unknown_host});
  if (reached_ && owner_.handshake_moves()) return set_timer(kDialTime);
  abandon_attempt({true, reached_ ? "no handshake within 2 s" : "no answer within 2 s"});
}

void ZmqDialler::set_timer(Duration wait) {
  loop_.cancel(timer_);
  timer_ = loop_.after(wait, [this] {
    timer_ = 0;
    on_timeout();
  });
}

void ZmqDialler::stop() {
  loop_.cancel(timer_);
  timer_ = 0;
  check_.stop();
  lookup_alive_.reset();
}

}  // namespace gfs::bus
