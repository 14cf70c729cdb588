#include "bus/zmq/tcp/connect_check.h"

#include <netdb.h>
#include <sys/socket.h>

#include <cerrno>
#include <utility>

#include "bus/address.h"

namespace gfs::bus {

void ConnectCheck::start(const Address& address, std::function<void(int)> done) {
  stop();
  done_ = std::move(done);
  const int error = dial(address);
  if (error == EINPROGRESS) {
    watch_ = loop_.watch(socket_.get(), false, [this] {
      int late = 0;
      socklen_t size = sizeof late;
      getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &late, &size);
      finish(late);
    });
    return;
  }
  timer_ = loop_.at(loop_.now(), [this, error] {
    timer_ = 0;
    finish(error);
  });
}

int ConnectCheck::dial(const Address& address) {
  const std::string rest = after_scheme(address);
  const std::size_t colon = rest.rfind(':');
  std::string host = rest.substr(0, colon);
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* target = nullptr;
  if (getaddrinfo(host.c_str(), rest.substr(colon + 1).c_str(), &hints, &target) != 0) return EINVAL;
  socket_.reset(::socket(target->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const int dialled = !socket_ ? -1 : ::connect(socket_.get(), target->ai_addr, target->ai_addrlen);
  const int error = dialled == 0 ? 0 : errno;
  freeaddrinfo(target);
  return error;
}

void ConnectCheck::finish(int error) {
  auto done = std::move(done_);
  stop();
  done(error);  // it may destroy this object
}

void ConnectCheck::stop() {
  done_ = nullptr;
  loop_.cancel(timer_);
  timer_ = 0;
  if (watch_ != 0) loop_.unwatch(watch_);
  watch_ = 0;
  socket_.reset();
}

}  // namespace gfs::bus
