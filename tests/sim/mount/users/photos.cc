#include "tests/sim/mount/users/photos.h"

#include "tests/sim/mount/users/numbers.h"

namespace gfs::sim::mounts {

std::string Photos::Photo::path() const { return fmt::format("photo{}", number); }

std::string Photos::Photo::content() const { return repeated(~number, size); }

Task<> Photos::round(MountProcess& process) {
  const Photo photo{++created_, random_.between(257 << 10, 330 << 10) / kNumberSize * kNumberSize};
  process.note("create " + photo.path());
  const OpenFile file = co_await process.calls.open(photo.path(), Access::create_new);
  co_await file->write(0, photo.content());
  if (random_.chance(0.5)) scene_.closing.tell();
  co_await file->close();
  closed_.push_back(photo);
  scene_.closing.tell();
  const Photo earlier = closed_.at(random_.below(closed_.size()));
  if (random_.chance(0.3)) {
    const Result<std::string> found = co_await process.calls.read_file(earlier.path()).outcome();
    const bool is_removed = std::ranges::count(closed_, earlier.number, &Photo::number) == 0;  // by another mount
    if (!is_removed) compare(earlier, co_await Result<std::string>(found));
  }
  if (closed_.size() <= kKeptMax) co_return;
  const std::string oldest = closed_.front().path();
  closed_.pop_front();
  co_await process.calls.remove(oldest, false);
}

Task<> Photos::check_from_outside() {
  for (const Photo& photo : closed_) compare(photo, co_await scene_.read_file(photo.path()));
}

void Photos::compare(const Photo& photo, std::string_view found) {
  if (found != photo.content())
    scene_.found("posix",
                 fmt::format("{} has {} bytes that differ from its {}", photo.path(), found.size(), photo.size));
}

}  // namespace gfs::sim::mounts
