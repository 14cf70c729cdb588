#include "client_cli/mount/fuse/session.h"

#include <poll.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>

#include "base/log.h"
#include "client_cli/mount/fuse/mountpoint.h"

namespace gfs::mount::fuse {

namespace {

// Then the loop attends to its sockets.
constexpr int kRequestsPerTurn = 32;

std::string device_on(const std::string& mountpoint) { return mounted_on(mountpoint).value_or(MountEntry{}).device; }

// A file system can only lower the kernel's default of 128 KiB. Root can raise it; for other users this has no effect.
void raise_readahead(const std::string& device) {
  std::ofstream(fmt::format("/sys/class/bdi/{}/read_ahead_kb", device)) << kTransferMax / 1024;
}

}  // namespace

Session::Session(EventLoop& loop, Volume& volume, Notifier& notifier, Options options)
    : loop_(loop),
      notifier_(notifier),
      options_(std::move(options)),
      target_{volume, {loop, volume, options_}, {loop, volume, options_.timeout}},
      counters_(volume.counters()) {}

Session::~Session() {
  if (session_ == nullptr) return;
  target_.requests.refuse_all();
  while (!loop_.run(notifier_.stop())) continue;  // a signal or an unmount has stopped the loop
  stop_reading();
  // After a lazy unmount, the path may belong to another mount.
  if (device_on(options_.mountpoint) == device_) fuse_session_unmount(session_);
  fuse_session_destroy(session_);
  std::free(buffer_.mem);
}

Result<> Session::mount() {
  std::string program = "gfs-mount", options = "-o" + kernel_options();
  std::array<char*, 3> words{program.data(), options.data(), nullptr};
  fuse_args arguments{.argc = 2, .argv = words.data(), .allocated = 0};
  const fuse_lowlevel_ops table = operations(options_.xattr);
  session_ = fuse_session_new(&arguments, &table, sizeof table, &target_);
  fuse_opt_free_args(&arguments);
  if (session_ == nullptr || fuse_session_mount(session_, options_.mountpoint.c_str()) != 0)
    return fail(Code::not_allowed, "FUSE refused the mount");
  device_ = device_on(options_.mountpoint);

  // The device still blocks, so this waits for the kernel's first request, which negotiates the features.
  if (!serve_one() || fuse_session_exited(session_) != 0)
    return fail(Code::unavailable, "the kernel did not initialize the mount");
  raise_readahead(device_);
  target_.privileges.start(device_);
  const int descriptor = fuse_session_fd(session_);
  ::fcntl(descriptor, F_SETFL, ::fcntl(descriptor, F_GETFL) | O_NONBLOCK);
  watch_ = loop_.watch(descriptor, false, [this] { on_readable(); });
  notifier_.start(session_);
  return {};
}

// The device is asked, because systemd's SIGTERM can stop the loop before it has read the end of the connection.
bool Session::is_unmounted() const {
  pollfd device{.fd = fuse_session_fd(session_), .events = 0, .revents = 0};
  return ::poll(&device, 1, 0) == 1 && (device.revents & POLLERR) != 0;
}

std::string Session::kernel_options() const {
  std::string text = "subtype=gfs,default_permissions,noatime,fsname=";
  for (const char c : options_.source) {
    if (c == ',' || c == '\\') text += '\\';
    text += c;
  }
  if (options_.read_only) text += ",ro";
  if (options_.allow_other || ::geteuid() == 0) text += ",allow_other";
  for (const std::string& flag : options_.kernel_flags) text += "," + flag;
  return text;
}

bool Session::serve_one() {
  const int size = fuse_session_receive_buf(session_, &buffer_);
  if (size > 0) {
    ++counters_.requests;
    fuse_session_process_buf(session_, &buffer_);
    return true;
  }
  if (size == -EAGAIN || size == -EINTR) return false;
  if (size < 0) log::error("mount_device_failed", {{"why", std::strerror(-size)}});
  stop_reading();
  loop_.stop();
  return false;
}

void Session::on_readable() {
  for (int served = 0; served < kRequestsPerTurn && serve_one(); ++served) continue;
}

void Session::stop_reading() { loop_.unwatch(std::exchange(watch_, 0)); }

}  // namespace gfs::mount::fuse
