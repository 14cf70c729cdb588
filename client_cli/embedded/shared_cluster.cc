#include "client_cli/embedded/shared_cluster.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <thread>

#include "base/log.h"
#include "bus/zmq/embedded_sockets.h"
#include "client_cli/embedded/socket_directory.h"

namespace gfs::embedded {

namespace {

constexpr const char* kServing = "serving";
constexpr Duration kLockPoll = 10ms;
constexpr Duration kHostWait = 3s;  // for a host that is starting or stopping; then the client's own timeout applies
constexpr Duration kGuestWait = 1s;
constexpr Duration kTakeoverRetry = 1s;
constexpr int kInUseAttempts = 20;  // a killed host releases its locks one after the other

bool try_lock(const Descriptor& file, int kind) { return ::flock(file.number(), kind | LOCK_NB) == 0; }

}  // namespace

class SharedCluster::Participant {
 public:
  static Result<std::unique_ptr<Participant>> prepare(const std::string& directory) {
    Result<SocketDirectory> sockets = SocketDirectory::open(directory);
    if (!sockets) return fail(std::move(sockets));
    auto host = sockets->open_lock(bus::kEmbeddedHostLock), guests = sockets->open_lock("guests.lock");
    if (!host || !guests) return fail(std::move(host ? guests : host));
    std::error_code unknown;
    auto self = std::make_unique<Participant>();
    if (self->closing_.number() < 0) return errno_failure(errno, "open", directory);
    self->directory_ = std::filesystem::absolute(directory, unknown);
    self->sockets_ = std::move(*sockets);
    self->host_lock_ = std::move(*host);
    self->guests_lock_ = std::move(*guests);
    return self;
  }

  ~Participant() {
    if (standby_.joinable()) {
      eventfd_t count = 1;
      ::eventfd_write(closing_.number(), count);
      standby_.join();
      ::eventfd_read(closing_.number(), &count);
    }
    if (cluster_) stop_hosting();
  }

  // Returns the master's address.
  Result<bus::Address> enter() {
    for (Duration waited{}; waited < kHostWait && !find_host(); waited += kLockPoll) {
      if (Result<> tried = try_hosting(); !tried) return fail(std::move(tried));
      if (cluster_) return cluster_->master();
      pause(kLockPoll);
    }
    standby_ = std::thread([this] { stand_by(); });
    return master_socket(sockets_.path());
  }

 private:
  void stand_by() {
    while (!cluster_ && !sockets_.was_removed()) {
      if (const std::unique_ptr<Descriptor> host = find_host()) {
        try_lock(*guests_lock_, LOCK_SH);
        if (!pause(1h, host->number())) return;
        continue;
      }
      const Result<> tried = try_hosting();
      if (!tried) log::write_limited(log::Level::error, "takeover_failed", {{"why", tried.error().text()}});
      if (!pause(tried ? kLockPoll : kTakeoverRetry)) return;
    }
  }

  // Returns a descriptor that hangs up when the host stops serving, or null if no host is serving.
  std::unique_ptr<Descriptor> find_host() const {
    const int number = ::openat(sockets_.descriptor(), kServing, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
    if (number < 0) return nullptr;
    auto fifo = std::make_unique<Descriptor>(number, kServing);
    char byte = 0;
    const bool has_writer = ::read(number, &byte, 1) < 0 && errno == EAGAIN;
    return has_writer ? std::move(fifo) : nullptr;
  }

  // Does nothing if another program is the host.
  Result<> try_hosting() {
    if (!try_lock(*host_lock_, LOCK_EX)) return {};
    Result<> started = start_servers();
    for (int attempt = 1; attempt < kInUseAttempts && !started && started.error().code == Code::in_use; ++attempt) {
      pause(kLockPoll);
      started = start_servers();
    }
    ::flock((started ? guests_lock_ : host_lock_)->number(), LOCK_UN);
    return started;
  }

  Result<> start_servers() {
    const int sockets = sockets_.descriptor();
    ::unlinkat(sockets, kServing, 0);
    sockets_.remove_sockets();
    Result<std::unique_ptr<Cluster>> cluster = Cluster::open({.directory = directory_, .sockets = sockets_.path()});
    if (!cluster) return fail(std::move(cluster));
    sockets_.allow_connections();
    const int fifo =
        ::mkfifoat(sockets, kServing, 0600) == 0 ? ::openat(sockets, kServing, O_RDWR | O_NOFOLLOW | O_CLOEXEC) : -1;
    if (fifo < 0) return errno_failure(errno, "create a FIFO in", sockets_.path());
    ::fchmod(fifo, 0644);
    serving_ = std::make_unique<Descriptor>(fifo, kServing);
    cluster_ = std::move(*cluster);
    return {};
  }

  void stop_hosting() {
    for (Duration waited{}; waited < kGuestWait && !try_lock(*guests_lock_, LOCK_EX); waited += kLockPoll)
      pause(kLockPoll);
    ::unlinkat(sockets_.descriptor(), kServing, 0);
    serving_.reset();
    guests_lock_.reset();
    cluster_.reset();
    sockets_.remove_sockets();
  }

  // Ends early if `watched` hangs up. Returns false if the standby thread must end.
  bool pause(Duration time, int watched = -1) const {
    std::array<pollfd, 2> events{{{closing_.number(), POLLIN, 0}, {watched, 0, 0}}};
    ::poll(events.data(), events.size(), static_cast<int>(to_ms(time)));
    return events[0].revents == 0;
  }

  std::string directory_;
  SocketDirectory sockets_;
  const Descriptor closing_{::eventfd(0, EFD_CLOEXEC), "eventfd"};
  std::unique_ptr<Descriptor> host_lock_, guests_lock_, serving_;
  std::unique_ptr<Cluster> cluster_;  // null in a guest
  std::thread standby_;               // owns the other members while it runs
};

SharedCluster::SharedCluster() = default;
SharedCluster::~SharedCluster() = default;

Result<std::unique_ptr<SharedCluster>> SharedCluster::open(const std::string& directory) {
  std::unique_ptr<SharedCluster> shared(new SharedCluster);
  Result<std::unique_ptr<Participant>> participant = Participant::prepare(directory);
  Result<bus::Address> master;
  if (participant) {
    shared->participant_ = std::move(*participant);
    master = shared->participant_->enter();
  } else if (Result<std::unique_ptr<Cluster>> cluster = Cluster::open({.directory = directory})) {
    shared->unshared_ = std::move(*cluster);
    master = shared->unshared_->master();
  } else {
    master = fail(std::move(cluster));
  }
  if (!master && master.error().code == Code::in_use) {
    master.error().message += participant ? ", which does not share it (a daemon)"
                                          : ", and sharing is not possible: " + participant.error().message;
  }
  if (!master) return fail(std::move(master));
  shared->master_ = std::move(*master);
  return shared;
}

}  // namespace gfs::embedded
