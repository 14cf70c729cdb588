#include "tests/sim/mount/users/images.h"

#include <cerrno>

#include "tests/sim/mount/users/numbers.h"

namespace gfs::sim::mounts {

namespace {

constexpr std::uint64_t kBlock = 64 << 10;

char byte_at(std::string_view content, std::size_t offset) { return offset < content.size() ? content[offset] : '\0'; }

}  // namespace

Task<> Images::round(MountProcess& process) {
  if (turn_.available() == 0) co_return;
  const Semaphore::Held turn = co_await turn_.take(1);
  co_await recover(process);
  Image& image = images_.at(random_.below(images_.size()));
  if (!image.path.empty() && random_.chance(0.3))  // only a new file can share chunks
    co_await process.calls.remove(std::exchange(image, {}).path, false);
  if (image.path.empty()) image.path = fmt::format("image{}-{}", mount_, ++created_);
  image.earlier = {image.content};
  process.note("open " + image.path);
  const OpenFile file = co_await process.calls.open(image.path, Access::create);
  for (std::uint64_t calls = random_.between(1, 5); calls > 0; --calls) {
    co_await change(process, *file, image);
    ++changes_;
    const std::uint64_t offset = random_.below(image.content.size() + 1);
    compare(fmt::format("{} (open) from {}", image.path, offset), co_await file->read(offset, 2 * kBlock),
            std::string_view(image.content).substr(offset, 2 * kBlock));
  }
  process.note("close " + image.path);
  co_await file->close();
  image.earlier.clear();
  scene_.closing.tell();
  co_await check(process, images_.at(random_.below(images_.size())));
}

Task<> Images::client_round() {
  Image& image = images_.at(random_.below(images_.size()));
  if (turn_.available() == 0 || image.content.empty() || !image.earlier.empty()) co_return;
  const Semaphore::Held turn = co_await turn_.take(1);
  if (!image.kept_open) {
    const auto opened = co_await scene_.client().open(in_cluster(image.path), client::Filesystem::Open::write);
    co_await static_cast<client::OpenFile&>(*opened).write_unclaimed();
    image.kept_open = std::static_pointer_cast<client::OpenFile>(opened);
  }
  const std::uint64_t offset = random_.below(image.content.size());
  const std::string bytes = any_bytes();
  scene_.note("client", fmt::format("write {} at {} of {}", bytes.size(), offset, image.path));
  image.earlier = {image.content};
  put(image, offset, bytes);
  co_await image.kept_open->write(offset, Bytes::of(bytes));
  co_await image.kept_open->sync();
  image.earlier.clear();
}

Task<> Images::change(MountProcess& process, Descriptor& file, Image& image) {
  const std::uint64_t choice = random_.below(100);
  Image& source = images_.at(random_.below(images_.size()));
  if (choice < (image.content.empty() ? 80 : 30) && &source != &image && !source.path.empty())
    co_return co_await copy(process, file, image, source);
  if (choice >= 45 && choice < 60 && !image.content.empty()) co_return co_await commit_pages(process, file, image);
  if (choice < (image.content.empty() ? 90 : 60)) co_return co_await write(process, file, image);
  if (choice < 65) {
    co_await file.sync();
    image.earlier = {image.content};
    co_return;
  }
  const auto [begin, end] = std::minmax({any_offset(), any_offset()});
  const bool extends = choice >= 90;
  process.note(fmt::format("{} {} to {}", extends ? "zero" : "punch", begin, end + 1));
  const std::uint64_t zeroed_end = extends ? end + 1 : std::min<std::uint64_t>(end + 1, image.content.size());
  if (begin < zeroed_end) put(image, begin, std::string(zeroed_end - begin, '\0'));
  co_await file.punch(begin, end + 1 - begin, extends);
}

Task<> Images::write(MountProcess& process, Descriptor& file, Image& image) {
  const std::uint64_t offset = any_offset();
  std::string bytes = any_bytes();
  process.note(fmt::format("write {} at {}", bytes.size(), offset));
  put(image, offset, bytes);
  co_await file.write(offset, std::move(bytes));
}

Task<> Images::commit_pages(MountProcess& process, Descriptor& file, Image& image) {
  constexpr std::uint64_t kPage = 4096;
  std::map<std::uint64_t, std::string> pages;
  for (std::uint64_t count = random_.between(2, 24); count > 0; --count)
    pages[random_.below(image.content.size() / kPage + 2) * kPage] = repeated(random_.next(), kPage);
  process.note(fmt::format("commit {} pages", pages.size()));
  for (const auto& [offset, bytes] : pages) {
    if (offset != pages.begin()->first)
      image.earlier.pop_back();  // the pages do not overlap, so one state has them all
    put(image, offset, bytes);
    co_await file.write(offset, bytes);
  }
  co_await file.sync();
  image.earlier = {image.content};
}

Task<> Images::copy(MountProcess& process, Descriptor& file, Image& image, Image& source) {
  std::uint64_t from = 0, to = 0, size = UINT32_MAX;
  if (random_.chance(0.5)) {
    from = std::min<std::uint64_t>(any_offset(), source.content.size());
    to = random_.chance(0.6) ? from : any_offset();
    size = 1 + any_offset();
  }
  if (from == to && to <= image.content.size() && random_.chance(0.7)) {
    process.note(fmt::format("truncate to {}", to));
    image.content.resize(to);
    image.earlier.push_back(image.content);
    image.is_being_truncated = true;
    co_await file.truncate(to);
    image.is_being_truncated = false;
  }
  const std::string bytes = source.content.substr(from, size);
  process.note(fmt::format("copy {} at {} of {} to {}", bytes.size(), from, source.path, to));
  const OpenFile original = co_await process.calls.open(source.path, Access::read);
  (void)co_await original->status();
  if (!bytes.empty()) put(image, to, bytes);
  std::uint64_t done = 0;
  for (std::uint64_t copied = 1; copied > 0 && done < size; done += copied)
    copied = co_await file.copy_from(original.get(), from + done, to + done, size - done);
  if (done != bytes.size()) scene_.found("posix", fmt::format("{} of {} bytes were copied", done, bytes.size()));
  co_await original->close();
}

void Images::put(Image& image, std::uint64_t offset, const std::string& bytes) {
  image.content.resize(std::max(image.content.size(), offset + bytes.size()));
  image.content.replace(offset, bytes.size(), bytes);
  image.earlier.push_back(image.content);
}

// Writes of a dead mount can still arrive, so the image is not used again.
Task<> Images::recover(MountProcess& process) {
  for (Image& image : images_) {
    if (image.earlier.empty()) continue;
    process.note("recover " + image.path);
    co_await process.calls.idle();
    Result<std::string> found = co_await process.calls.read_file(image.path).outcome();
    // The leader may complete a truncation that the crash has interrupted, in the middle of that read.
    if (!found && errno_of(found.error()) == ESTALE && image.is_being_truncated)
      found = co_await process.calls.read_file(image.path).outcome();
    if (!found && errno_of(found.error()) == ENOENT && image.earlier.front().empty()) found = "";
    const std::string content = co_await std::move(found);
    for (std::size_t at = 0; at < std::max(content.size(), image.earlier.front().size()); ++at) {
      const auto had_it = [&](const std::string& one) { return byte_at(one, at) == byte_at(content, at); };
      if (std::ranges::any_of(image.earlier, had_it)) continue;
      scene_.found("posix",
                   fmt::format("byte {} of {} has a value that it has not had since its sync", at, image.path));
      break;
    }
    image = {};
  }
}

Task<> Images::check(MountProcess& process, const Image& image) {
  if (image.path.empty()) co_return;
  const OpenFile file = co_await process.calls.open(image.path, Access::read);
  compare(image.path, co_await file->read_all(), image.content);
  const std::optional<std::uint64_t> hole = co_await file->seek(any_offset(), true);
  if (hole && *hole < image.content.size()) {
    const std::uint64_t end = (co_await file->seek(*hole, false)).value_or(image.content.size());
    compare(fmt::format("the hole at {} of {}", *hole, image.path), std::string(end - *hole, '\0'),
            std::string_view(image.content).substr(*hole, end - *hole));
  }
  co_await file->close();
}

Task<> Images::check_all(MountProcess& process) {
  for (const Image& image : images_) co_await check(process, image);
}

Task<> Images::check_from_outside() {
  for (const Image& image : images_) {
    if (!image.path.empty())
      compare(image.path + " (ordinary client)", co_await scene_.read_file(image.path), image.content);
  }
}

void Images::compare(const std::string& what, std::string_view found, std::string_view expected) {
  if (found == expected) return;
  scene_.found("posix", fmt::format("{} has {} bytes instead of {}, and differs at {}", what, found.size(),
                                    expected.size(), std::ranges::mismatch(found, expected).in1 - found.begin()));
}

std::string Images::any_bytes() {
  const std::uint64_t size = random_.between(1, random_.chance(0.3) ? 4 * kBlock : 6000);
  std::string bytes;
  while (bytes.size() < size) bytes += fmt::format("{:x}", random_.next());
  return bytes;
}

std::uint64_t Images::any_offset() {
  const std::uint64_t chunk = scene_.plan.chunk_size, offset = random_.below(chunk * 5 / 2);
  return offset - offset % random_.pick<std::uint64_t>({1, 1, kBlock, chunk});
}

}  // namespace gfs::sim::mounts
