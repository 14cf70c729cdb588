#include "client_cli/mirror/migration/log_gaps.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "client_cli/client/record_format.h"

namespace gfs::mirror {

namespace {

using client::kRecordHeader;
using client::RecordFound;

constexpr std::uint64_t kMovedAtOnce = 1 << 20;

// Returns the size of the frame whose header `bytes` begins with, or 0.
std::uint64_t frame_size(std::string_view bytes) {
  if (bytes.size() < kRecordHeader) return 0;
  const RecordFound found = client::record_at(bytes.substr(0, kRecordHeader));
  return found.what == RecordFound::What::nothing ? 0 : found.size;
}

Task<std::uint64_t> end_without_zeros(Content& file, std::uint64_t begin, std::uint64_t end) {
  for (std::uint64_t at = end; at > begin;) {
    const std::uint64_t size = std::min(kMovedAtOnce, at - begin);
    at -= size;
    const std::size_t last = (co_await file.read(at, size)).view().find_last_not_of('\0');
    if (last != std::string_view::npos) co_return at + last + 1;
  }
  co_return begin;
}

// Follows the headers from `begin` on. The last frame may reach beyond `end`.
Task<std::uint64_t> end_of_frames(Content& file, std::uint64_t begin, std::uint64_t end) {
  std::uint64_t at = begin;
  while (at < end) {
    const Bytes bytes = co_await file.read(at, std::min(kMovedAtOnce, end - at));
    std::uint64_t used = 0;
    while (used < bytes.size()) {
      const std::uint64_t size = frame_size(bytes.view().substr(used));
      if (size == 0) break;
      used += size;
    }
    if (used == 0) break;
    at += used;
  }
  co_return at;
}

// The zeros at the end of a chunk of the copy.
struct Padding {
  std::uint64_t size = 0;
  bool is_certain = false;  // the chunk has only frames before them, or was never copied, so they are not data
};
Task<Padding> padding_of(Content& copy, std::uint64_t begin, std::uint64_t end) {
  const std::uint64_t used = co_await end_without_zeros(copy, begin, end);
  const std::uint64_t framed = std::min(end, co_await end_of_frames(copy, begin, end));
  co_return Padding{end - std::max(used, framed), framed >= used};
}

// The source knows only the sum of the gaps in its expired chunks, which are among their padding.
struct ExpiredGaps {
  std::vector<std::uint64_t> sizes;  // by chunk
  bool is_certain = true;
};
Task<ExpiredGaps> find_expired_gaps(Content& copy, client::FileMap map, std::uint64_t chunk_size) {
  std::uint64_t sum = map.gaps_before(map.begin());
  std::vector<Padding> paddings;
  for (std::uint64_t at = 0; at + chunk_size <= std::min(map.begin(), copy.size()); at += chunk_size) {
    const Padding padding = co_await padding_of(copy, at, at + chunk_size);
    if (padding.is_certain && padding.size < chunk_size) sum -= std::min(sum, padding.size);
    paddings.push_back(padding);
  }
  ExpiredGaps gaps;
  for (const Padding& padding : paddings) {
    const std::uint64_t size = padding.is_certain ? padding.size : std::min(padding.size, sum);
    if (!padding.is_certain) sum -= size;
    if (size < padding.size) gaps.is_certain = false;
    gaps.sizes.push_back(size);
  }
  co_return gaps;
}

Task<> remove_gaps(Context& context, Staging& staging, Entry copy, client::FileMap map) {
  Target& target = context.target;
  const std::uint64_t chunk_size = context.chunk_size();
  const std::unique_ptr<Content> old = co_await target.open(copy.name, false);
  ExpiredGaps expired = co_await find_expired_gaps(*old, map, chunk_size);
  co_await staging.prepare_parts();
  const std::string part = part_name(copy.name);
  co_await context.kept.erase(part, Deletion::working);
  const std::unique_ptr<transfer::LogSink> converted = co_await target.open_log(part);
  for (std::uint64_t chunk = 0; chunk < old->size(); chunk += chunk_size) {
    std::uint64_t to = converted->end(), size = std::min(chunk_size, old->size() - chunk);
    if (chunk >= map.begin()) {
      to = map.shown_size(chunk);
      size = map.shown_size(chunk + size) - to;
      if (to < converted->end()) expired.is_certain = false;
    } else if (chunk / chunk_size < expired.sizes.size()) {
      size -= expired.sizes[chunk / chunk_size];
    }
    for (std::uint64_t at = 0; at < size; at += kMovedAtOnce) {
      client::Written piece{to + at, {}, to + at - std::min(to + at, converted->end())};
      piece.bytes = co_await old->read(chunk + at, std::min(kMovedAtOnce, size - at));
      co_await converted->append(std::move(piece));
    }
  }
  co_await converted->sync();
  if (!expired.is_certain) {
    std::vector<std::string> names{copy.name};
    const std::string kept = co_await context.kept.keep(std::move(names));
    context.options.warn(fmt::format("the expired part of {} has zeros that may not be data; its old copy stays as {}",
                                     context.shown(copy.name), kept));
  }
  const std::string name = std::exchange(copy.name, part);
  co_await target.set_attributes(std::move(copy));
  co_await target.replace(part, name, {});
}

}  // namespace

Task<bool> has_padded_records(Content& copy, std::uint64_t chunk_size) {
  if (copy.begin() > 0) co_return false;
  std::vector<std::uint64_t> after_zeros;
  for (std::uint64_t border = chunk_size; border + kRecordHeader <= copy.size(); border += chunk_size) {
    const Bytes bytes = co_await copy.read(border - 1, 1 + kRecordHeader);
    if (bytes.size() <= kRecordHeader) co_return false;
    const std::string_view header = bytes.view().substr(1);
    if (transfer::is_zero(header)) continue;  // the chunk was empty, or was never copied
    if (frame_size(header) == 0) co_return false;
    if (bytes.view().front() == '\0') after_zeros.push_back(border);
  }
  for (const std::uint64_t border : after_zeros) {
    const Padding padding = co_await padding_of(copy, border - chunk_size, border);
    if (padding.is_certain && padding.size > 0) co_return true;
  }
  co_return false;
}

Task<> convert_old_copy(Context& context, Staging& staging, Entry copy, ClusterFile& log) {
  const client::FileMap map = log.map();
  if (copy.size <= context.chunk_size() || map.gaps_before(copy.size) == 0) co_return;
  const std::unique_ptr<Content> content = co_await context.target.read_log(copy.name);
  if (content->begin() > 0) co_return;
  // The ends of a log of equal records can match in both ways, so its padding is looked at first.
  if (!co_await has_padded_records(*content, context.chunk_size())) {
    if (copy.size <= map.begin()) co_return;
    if (co_await compare_with_log(context.target, copy.name, log, false) == Likeness::start) co_return;
  }
  const std::unique_ptr<ClusterFile> by_address = co_await context.source.open(copy.name, Positions::addresses);
  if (!by_address || by_address->info().inode != log.info().inode || by_address->begin() != map.begin())
    co_await fail(Code::unavailable, "{} has changed while its copy was examined", context.shown(copy.name));
  if (co_await compare_with_log(context.target, copy.name, *by_address, true) == Likeness::start)
    co_await remove_gaps(context, staging, std::move(copy), map);
}

}  // namespace gfs::mirror
