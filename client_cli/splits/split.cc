#include "client_cli/splits/split.h"

#include <charconv>

#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"
#include "base/mutant.h"

namespace gfs::client {
namespace {

constexpr std::string_view kSplitPrefix = "gfs-split-1-";

// Empty if the text is not hexadecimal.
std::string bytes_of_digits(std::string_view digits) {
  std::string bytes;
  for (; digits.size() >= 2; digits.remove_prefix(2)) {
    std::uint8_t byte = 0;
    if (std::from_chars(digits.data(), digits.data() + 2, byte, 16).ptr != digits.data() + 2) return {};
    bytes += static_cast<char>(byte);
  }
  return digits.empty() ? bytes : std::string();
}

}  // namespace

Result<> Split::File::check_unchanged(const bus::MountLook::Reply& now) const {
  if (bus::epoch_of(now.stamp) != epoch)
    return fail(Code::conflict, "the masters were restored after {} was divided into splits; divide it again", path);
  if (now.record.links == 0) return fail(removed());
  if ((now.writes.revision != revision || now.record.size < synced) && !MUTANT("split_ignores_revision"))
    return fail(Code::conflict, "{} was overwritten or truncated after it was divided into splits; divide it again",
                path);
  return {};
}

Error Split::File::removed() const {
  return {Code::conflict, fmt::format("{} was replaced or removed after it was divided into splits", path), {}};
}

std::string Split::token() const {
  std::string bytes;
  put_uuid(bytes, file.cluster);
  for (const std::uint64_t number :
       {file.inode.value, file.epoch, file.first, file.size, file.synced, file.loss_stamp, begin, end})
    put_varint(bytes, number);
  put(bytes, file.revision);
  for (const int small : {int{file.appends}, int{file.may_grow}, static_cast<int>(unit)})
    put(bytes, static_cast<std::uint8_t>(small));
  put_text(bytes, file.path);
  put(bytes, crc32c(bytes));
  std::string text(kSplitPrefix);
  for (const char byte : bytes) text += fmt::format("{:02x}", static_cast<std::uint8_t>(byte));
  return text;
}

Result<Split> Split::parse(std::string_view token) {
  const std::string bytes = token.starts_with(kSplitPrefix) ? bytes_of_digits(token.substr(kSplitPrefix.size())) : "";
  ByteReader in(bytes);
  Split split;
  File& file = split.file;
  file.cluster = in.uuid<ClusterId>();
  for (std::uint64_t* number : {&file.inode.value, &file.epoch, &file.first, &file.size, &file.synced, &file.loss_stamp,
                                &split.begin, &split.end})
    *number = in.varint();
  file.revision = in.u32();
  file.appends = in.u8() != 0;
  file.may_grow = in.u8() != 0;
  split.unit = static_cast<SplitUnit>(in.u8());
  file.path = in.text();
  const std::uint32_t checksum = crc32c(bytes.data(), in.at());
  const bool is_intact = in.u32() == checksum && !in.failed() && in.done();
  const bool is_range =
      file.first <= split.begin && split.begin < split.end && split.end <= file.size && file.size <= INT64_MAX;
  if (is_intact && is_range && split.unit <= SplitUnit::records) return split;
  return fail(Code::invalid_argument, "this is not the token of a split, or a newer library has made it");
}

}  // namespace gfs::client
