#include "client_cli/mirror/migration/log_gaps.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace gfs::mirror {

namespace {

constexpr std::uint64_t kMovedAtOnce = 1 << 20;

Task<std::uint64_t> trailing_zeros(Content& file, std::uint64_t begin, std::uint64_t end) {
  for (std::uint64_t at = end; at > begin;) {
    const std::uint64_t size = std::min(kMovedAtOnce, at - begin);
    at -= size;
    const std::size_t last = (co_await file.read(at, size)).view().find_last_not_of('\0');
    if (last != std::string_view::npos) co_return end - (at + last + 1);
  }
  co_return end - begin;
}

// The source knows only the sum of the gaps in its expired chunks. They are among the zeros at the ends of the chunks. A
// chunk that has nothing else was never copied, and takes the rest.
struct ExpiredGaps {
  std::vector<std::uint64_t> sizes;  // by chunk
  bool is_certain = true;
};
Task<ExpiredGaps> find_expired_gaps(Content& copy, std::uint64_t begin, std::uint64_t sum, std::uint64_t chunk_size) {
  std::vector<std::uint64_t> zeros;
  for (std::uint64_t at = 0; at + chunk_size <= std::min(begin, copy.size()); at += chunk_size)
    zeros.push_back(sum == 0 ? 0 : co_await trailing_zeros(copy, at, at + chunk_size));
  ExpiredGaps gaps{std::vector<std::uint64_t>(zeros.size())};
  for (const bool empty : {false, true}) {
    for (std::size_t chunk = 0; chunk < zeros.size(); ++chunk) {
      if ((zeros[chunk] == chunk_size) != empty) continue;
      gaps.sizes[chunk] = std::min(zeros[chunk], sum);
      sum -= gaps.sizes[chunk];
      if (!empty && gaps.sizes[chunk] < zeros[chunk]) gaps.is_certain = false;
    }
  }
  co_return gaps;
}

}  // namespace

Task<> remove_gaps(Context& context, Staging& staging, Entry copy, std::uint64_t begin, LogLayout layout) {
  Target& target = context.target;
  const std::uint64_t chunk_size = context.chunk_size();
  const std::unique_ptr<Content> old = co_await target.open(copy.name, false);
  const ExpiredGaps expired = co_await find_expired_gaps(*old, begin, begin - layout.in_copy(begin), chunk_size);
  co_await staging.prepare_parts();
  const std::string part = part_name(copy.name);
  co_await context.kept.erase(part, Deletion::working);
  const std::unique_ptr<Content> gapless = co_await target.open(part, true);
  std::uint64_t to = 0;
  for (std::uint64_t chunk = 0; chunk < old->size(); chunk += chunk_size) {
    std::uint64_t size = std::min(chunk_size, old->size() - chunk);
    if (chunk >= begin) {
      to = layout.in_copy(chunk);
      size = layout.in_copy(chunk + size) - to;
    } else if (chunk / chunk_size < expired.sizes.size()) {
      size -= expired.sizes[chunk / chunk_size];
    }
    for (std::uint64_t at = 0; at < size; at += kMovedAtOnce)
      co_await gapless->write(to + at, co_await old->read(chunk + at, std::min(kMovedAtOnce, size - at)));
    to += size;
  }
  co_await gapless->sync();
  if (!expired.is_certain) {
    context.options.warn(
        fmt::format("the expired part of {} has zeros that may be data or gaps; its old copy stays as {}",
                    context.shown(copy.name), co_await context.kept.keep({copy.name})));
  }
  const std::string name = std::exchange(copy.name, part);
  co_await target.set_attributes(std::move(copy));
  co_await target.replace(part, name, {});
}

}  // namespace gfs::mirror
