#include "tests/sim/mount/users/counters.h"

#include <cerrno>

#include "client_cli/mount/errors.h"
#include "tests/sim/mount/users/numbers.h"

namespace gfs::sim::mounts {

// A file starts either in a pack or with a chunk of its own.
Task<> Counters::create() {
  for (const char* name : {"ranges", "whole"}) {
    const std::string path = in_cluster(name);
    const std::shared_ptr<client::File> file = co_await scene_.client().begin_file(path, random_.chance(0.5) ? 3 : 0);
    co_await file->append(Bytes::of(std::string(200, 0)));
    co_await scene_.client().finish_file(file, path, {});
  }
}

Task<> Counters::round(MountProcess& process) {
  Counter& counter = counters_[random_.below(counters_.size())];
  const OpenFile file = co_await process.calls.open(counter.path, Access::write);
  std::vector<std::uint64_t> unconfirmed;
  for (std::uint64_t left = random_.between(1, 4); left > 0; --left) {
    bus::FileLock lock = counter.lock;
    lock.exclusive = random_.chance(0.8);
    co_await acquire(process, *file, lock);
    const std::uint64_t number = check(process.host, counter, co_await file->read(counter.offset, kNumberSize));
    process.note(fmt::format("has locked {} at {} ({}), and reads {}", counter.path, counter.offset,
                             lock.exclusive ? "exclusive" : "shared", number));
    co_await process.node.sleep(random_.jitter(random_.chance(0.3) ? 800ms : 10ms));
    if (lock.exclusive) {
      co_await file->write(counter.offset, repeated(number + 1, kNumberSize));
      unconfirmed.push_back(number + 1);
    }
    if (random_.chance(0.3)) {
      co_await file->sync();
      confirm(counter, unconfirmed);
    }
    process.note(fmt::format("unlocks {} at {}", counter.path, counter.offset));
    if (left > 1 || random_.chance(0.5)) co_await file->lock({.lock = lock, .unlock = true});
  }
  co_await file->close();
  confirm(counter, unconfirmed);
}

Task<> Counters::acquire(MountProcess& process, Descriptor& file, bus::FileLock lock) {
  for (bool blocking = random_.chance(0.7);; blocking = random_.chance(0.3)) {
    Result<> locked = co_await file.lock({.lock = lock, .blocking = blocking}).outcome();
    if (locked) break;
    if (blocking || mount::errno_of(locked.error(), mount::Call::lock) != EAGAIN) co_await std::move(locked);
    co_await process.node.sleep(random_.jitter(200ms));
  }
  scene_.lock_holder = process.number;
  scene_.locked.tell();
}

Task<> Counters::check_from_outside() {
  for (const Counter& counter : counters_)
    check("the ordinary client", counter, (co_await scene_.read_file(counter.path)).substr(counter.offset));
}

std::size_t Counters::increments() const {
  std::size_t sum = 0;
  for (const Counter& counter : counters_) sum += counter.reached.size();
  return sum;
}

std::uint64_t Counters::check(const std::string& reader, const Counter& counter, std::string_view bytes) {
  const std::uint64_t number = number_in(bytes);
  if (!counter.reached.empty() && number < *counter.reached.rbegin()) {
    scene_.found("locks", fmt::format("{} reads {} in {} at {}, which had reached {}", reader, number, counter.path,
                                      counter.offset, *counter.reached.rbegin()));
  }
  return number;
}

void Counters::confirm(Counter& counter, std::vector<std::uint64_t>& numbers) {
  for (const std::uint64_t number : std::exchange(numbers, {})) {
    if (!counter.reached.insert(number).second)
      scene_.found("locks", fmt::format("{} at {} was raised to {} twice", counter.path, counter.offset, number));
  }
}

}  // namespace gfs::sim::mounts
