#include "client_cli/cli/demo/demo_directory.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "base/random.h"

namespace gfs::cli {

namespace {

// The blocks are above the ports of outgoing connections, which could take the port of a stopped machine.
constexpr int kLowestDemoPort = 61000, kPortBlock = 100, kPortBlocks = 45;

Result<std::unique_ptr<Descriptor>> listen_on_loopback(int port) {
  auto listener = std::make_unique<Descriptor>(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), "socket");
  const int on = 1;
  ::setsockopt(listener->number(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  const sockaddr_in address{AF_INET, htons(static_cast<std::uint16_t>(port)), {htonl(INADDR_LOOPBACK)}, {}};
  if (::bind(listener->number(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(listener->number(), 0) != 0)
    return fail(Code::in_use, "cannot listen on 127.0.0.1:{}: {}", port, std::strerror(errno));
  return listener;
}

}  // namespace

DemoDirectory::~DemoDirectory() {
  port_file_.reset();
  keep_alive_.reset();
  remover_.wait();
}

Result<> DemoDirectory::open(const std::string& given) {
  path_ = given;
  Result<> done = given.empty() ? create_temporary() : Result<>();
  if (done) done = lock();
  if (done) done = has_cluster() ? reuse_ports() : choose_ports();
  return done;
}

bool DemoDirectory::has_cluster() const { return ::lseek(port_file_->number(), 0, SEEK_END) != 0; }

Result<> DemoDirectory::create_temporary() {
  std::error_code error;
  path_ = std::filesystem::temp_directory_path(error) / "gfs-demo-XXXXXX";
  if (error) return errno_failure(error.value(), "open", "$TMPDIR");
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return errno_failure(errno, "create", "a pipe");
  const Descriptor read_end(ends[0], "pipe");
  keep_alive_ = std::make_unique<Descriptor>(ends[1], "pipe");
  if (::mkdtemp(path_.data()) == nullptr) return errno_failure(errno, "create", path_);
  return remover_.start({.file = "/bin/sh",
                         .words = {"sh", "-c", "read _; command -p rm -rf --one-file-system -- \"$0\"", path_},
                         .input = read_end.number(),
                         .survives_parent = true});
}

Result<> DemoDirectory::lock() {
  std::error_code error;
  std::filesystem::create_directories(path_, error);
  const std::string resolved = error ? "" : std::filesystem::canonical(path_, error).string();
  if (error) return errno_failure(error.value(), "create", path_);
  path_ = resolved;
  const std::string file = path_ + "/demo.port";
  if (!std::filesystem::exists(file, error) && !std::filesystem::is_empty(path_, error) && !error)
    return fail(Code::refused, "{} is not empty, and is not the directory of a demo", path_);
  const int number = ::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (number < 0) return errno_failure(errno, "open", file);
  port_file_ = std::make_unique<Descriptor>(number, file);
  if (::flock(number, LOCK_EX | LOCK_NB) != 0) return fail(Code::in_use, "another demo is running in {}", path_);
  std::ifstream(file) >> first_port_;
  return {};
}

Result<> DemoDirectory::choose_ports() {
  const int first_block = static_cast<int>(Random::seed_from_machine() % kPortBlocks);
  Result<> reserved;
  for (int i = 0; i < kPortBlocks; ++i) {
    first_port_ = kLowestDemoPort + (first_block + i) % kPortBlocks * kPortBlock;
    reserved = reserve_ports();
    if (reserved) break;
  }
  return reserved;
}

Result<> DemoDirectory::mark_complete() const {
  const std::string text = fmt::format("{}\n", first_port_);
  if (::pwrite(port_file_->number(), text.data(), text.size(), 0) != std::ssize(text) ||
      ::fsync(port_file_->number()) != 0)
    return errno_failure(errno, "write", port_file_->path());
  return {};
}

// The masters and the keys know the addresses, so a cluster keeps its ports.
Result<> DemoDirectory::reuse_ports() {
  if (first_port_ <= 0 || first_port_ > 65535 - kPorts)
    return fail(Code::corrupt, "{} does not contain a port number", port_file_->path());
  return reserve_ports();
}

// The port after the daemons' stays bound, so that other demos avoid the block.
Result<> DemoDirectory::reserve_ports() {
  Result<std::unique_ptr<Descriptor>> reservation = listen_on_loopback(first_port_ + kPorts);
  if (!reservation) return fail(std::move(reservation));
  for (int port = first_port_; port < first_port_ + kPorts; ++port) {
    if (auto probe = listen_on_loopback(port); !probe) return fail(std::move(probe));
  }
  reservation_ = std::move(*reservation);
  return {};
}

}  // namespace gfs::cli
