#include "bus/zmq/zmq_receiver.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "bus/address.h"
#include "bus/zmq/inproc_registry.h"

namespace gfs::bus {

namespace {

// ZeroMQ closes listening sockets on its own thread, a moment after zmq_close. A node that restarts within one process
// may still find its own old socket: try this often before reporting that the address is in use.
constexpr int kAttempts = 50;
constexpr long kBetweenAttemptsNs = 2'000'000;

// Clients that send one costly request after another can keep a socket from ever being empty. Disks, timers and other
// sockets get their turn after this time, however few messages were handled.
constexpr Duration kReceiveTurn = 5ms;

void pause_between_attempts() {
  timespec pause{0, kBetweenAttemptsNs};
  nanosleep(&pause, nullptr);
}

enum class IpcFile { absent, dead, alive, foreign };

IpcFile look_at(const std::string& path) {
  struct stat status{};
  if (lstat(path.c_str(), &status) != 0) return IpcFile::absent;  // or unreadable: bind will report it
  if (!S_ISSOCK(status.st_mode)) return IpcFile::foreign;
  int probe = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (probe < 0) return IpcFile::alive;
  sockaddr_un name{};
  name.sun_family = AF_UNIX;
  std::memcpy(name.sun_path, path.data(), std::min(path.size(), sizeof name.sun_path - 1));
  int connected = ::connect(probe, reinterpret_cast<sockaddr*>(&name), sizeof name);
  int error = errno;
  ::close(probe);
  if (connected == 0) return IpcFile::alive;
  if (error == ENOENT) return IpcFile::absent;
  return error == ECONNREFUSED ? IpcFile::dead : IpcFile::alive;  // unknown is not dead
}

// ZeroMQ itself would unlink any file at the path, the socket of a running server, too.
Result<> check_ipc_path(const Address& address) {
  std::string path = after_scheme(address);
  if (path.starts_with('@')) return {};  // an abstract name has no file, and bind refuses a second owner
  for (int attempt = 1;; ++attempt) {
    IpcFile file = look_at(path);
    if (file == IpcFile::absent) return {};
    if (file == IpcFile::foreign) return fail(Code::in_use, "cannot listen on {}: the file is not a socket", address);
    if (attempt < kAttempts) {
      pause_between_attempts();
      continue;
    }
    if (file == IpcFile::alive) return fail(Code::in_use, "cannot listen on {}: the address is in use", address);
    return {};
  }
}

}  // namespace

bool is_dead_socket(const std::string& path) { return look_at(path) == IpcFile::dead; }

Result<> ZmqReceiver::open(zmq::socket_type type, const SocketOptions& options) {
  Result<> opened = socket_.open(type, options, [this] { touched(); });
  if (opened) touched();
  return opened;
}

Result<Address> ZmqReceiver::listen(const Address& address) {
  Result<Transport> transport = check_listen_address(address);
  if (!transport) return fail(std::move(transport));
  if (*transport == Transport::ipc) {
    Result<> checked = check_ipc_path(address);
    if (!checked) return fail(std::move(checked));
  }
  Result<Address> bound = socket_.bind(address);
  for (int attempt = 1; attempt < kAttempts && !bound && bound.error().code == Code::in_use; ++attempt) {
    pause_between_attempts();
    bound = socket_.bind(address);
  }
  if (bound && *transport == Transport::inproc) {
    inproc_ = address;
    InprocRegistry::instance().bound(address);
  }
  touched();
  return bound;
}

void ZmqReceiver::close() {
  if (!inproc_.empty()) {
    socket_.unbind(inproc_);  // at once: the name may be bound again right after this
    InprocRegistry::instance().unbound(inproc_);
    inproc_.clear();
  }
  socket_.close();
}

bool ZmqReceiver::handle(std::size_t budget) {
  EventLoop& loop = poller_.loop();
  const Instant end = loop.now() + kReceiveTurn;
  for (; budget > 0; --budget) {
    Parts parts;
    if (!socket_.is_open() || !socket_.receive(parts)) return false;
    take_(parts);
    if (loop.now() >= end) break;
  }
  return true;
}

}  // namespace gfs::bus
