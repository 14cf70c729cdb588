#include "client_cli/s3/protocol/description.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/encoding/little_endian.h"
#include "bus/codec/base64.h"
#include "client_cli/s3/protocol/errors.h"
#include "client_cli/s3/protocol/media_types.h"
#include "client_cli/s3/protocol/text.h"

namespace gfs::s3 {

namespace {

constexpr std::uint8_t kDescriptionFormat = 1, kCompositeBit = 0x80;
constexpr std::string_view kMetadataPrefix = "x-amz-meta-";
// The second limit leaves room for the key in the record of an upload.
constexpr std::size_t kMetadataMax = 2048, kHeaderBytesMax = 2900;

bool is_stored_header(std::string_view name) {
  return name.starts_with(kMetadataPrefix) || std::ranges::count(kContentHeaders, name) > 0;
}

bool is_header(std::string_view name, std::string_view value) {
  return percent_encode(name, "!#$%&'*+^`|") == name && is_header_value(value);
}

}  // namespace

std::string Description::encode() const {
  std::string text;
  put(text, kDescriptionFormat);
  text += md5;
  put(text, static_cast<std::uint8_t>(std::to_underlying(algorithm) | (composite ? kCompositeBit : 0)));
  text += checksum.empty() ? std::string(digest_size(algorithm), '\0') : checksum;
  put_varint(text, parts);
  if (parts > 0) {
    put(text, upload);
    put_varint(text, runs.size());
    for (const Run& run : runs) {
      put_varint(text, run.size);
      put_varint(text, run.count);
    }
  }
  for (const auto& [name, value] : headers) {
    put_varint(text, name.size());
    text += name;
    put_varint(text, value.size());
    text += value;
  }
  return text;
}

std::optional<Description> Description::decode(std::string_view text) {
  ByteReader reader(text);
  if (reader.u8() != kDescriptionFormat) return std::nullopt;
  Description found;
  found.md5 = reader.bytes(digest_size(Algorithm::md5));
  const std::uint8_t flags = reader.u8();
  found.algorithm = static_cast<Algorithm>(flags & ~kCompositeBit);
  found.composite = (flags & kCompositeBit) != 0;
  if (found.algorithm > Algorithm::sha256) return std::nullopt;
  found.checksum = reader.bytes(digest_size(found.algorithm));
  found.parts = reader.varint();
  if (found.parts > 0) {
    found.upload = reader.u64();
    for (std::uint64_t left = reader.varint(); left > 0 && !reader.failed(); --left)
      found.runs.push_back({reader.varint(), reader.varint()});
  }
  while (!reader.done()) {
    const std::string_view name = reader.bytes(reader.varint()), value = reader.bytes(reader.varint());
    if (!is_stored_header(name) || !is_header(name, value)) return std::nullopt;
    found.headers.emplace(name, value);
  }
  return reader.failed() ? std::nullopt : std::optional(std::move(found));
}

std::string Description::etag() const {
  return parts > 0 ? fmt::format("\"{}-{}\"", to_hex(md5), parts) : fmt::format("\"{}\"", to_hex(md5));
}

std::string Description::checksum_text() const {
  return composite ? fmt::format("{}-{}", base64(checksum), parts) : base64(checksum);
}

void Description::add_checksum_headers(Fields& response) const {
  if (algorithm == Algorithm::none) return;
  response[checksum_header(algorithm)] = checksum_text();
  response["x-amz-checksum-type"] = checksum_type();
}

std::string etag_of(const bus::ListObjects::Entry& entry) {
  if (const std::optional<Description> stored = Description::decode(entry.description)) return stored->etag();
  // A restore brings back old times, but not old bytes.
  std::string state = fmt::format("{} {} {} {} {}", entry.epoch, entry.version.inode, entry.size, entry.mtime_ms,
                                  entry.version.ctime_ns);
  if (entry.begin > 0) state += fmt::format(" {}", entry.begin);
  return Description{.md5 = digest(Algorithm::md5, state), .parts = 1}.etag();
}

WallMs last_change_of(const bus::ListObjects::Entry& entry) {
  constexpr WallMs kEndOfYear9999 = 253'402'300'799'000;
  return entry.begin > 0 ? kEndOfYear9999 : entry.mtime_ms;
}

Result<Fields> stored_headers(const Fields& request, std::string_view key) {
  Fields stored;
  std::size_t metadata = 0;
  for (const auto& [name, value] : request) {
    if (!is_stored_header(name)) continue;
    if (!is_header(name, value)) return reject(kInvalidArgument, "the header {} has an invalid character", name);
    if (name.starts_with(kMetadataPrefix)) metadata += name.size() - kMetadataPrefix.size() + value.size();
    stored[name] = value;
  }
  std::vector<std::string_view> encodings = split(field(request, "content-encoding"), ',');
  if (std::erase(encodings, "aws-chunked") > 0)
    stored["content-encoding"] = fmt::format("{}", fmt::join(encodings, ", "));
  if (encodings.empty()) stored.erase("content-encoding");
  if (field(stored, "content-type").empty()) stored.erase("content-type");  // a browser does not know it
  if (field(stored, "content-type") == kDefaultContentType && guess_content_type(key) == kDefaultContentType)
    stored.erase("content-type");
  if (metadata > kMetadataMax || Description{.headers = stored}.encode().size() > kHeaderBytesMax)
    return reject(kMetadataTooLarge, "user metadata has at most {} bytes, and all stored headers about {}",
                  kMetadataMax, kHeaderBytesMax);
  return stored;
}

bool is_header_value(std::string_view text) {
  return std::ranges::none_of(text, [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; });
}

}  // namespace gfs::s3
