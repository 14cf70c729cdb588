#include "client_cli/s3/protocol/tags.h"

#include <algorithm>

#include "base/encoding/little_endian.h"
#include "bus/codec/base64.h"
#include "client_cli/s3/protocol/errors.h"
#include "client_cli/s3/protocol/names.h"
#include "client_cli/s3/protocol/text.h"
#include "client_cli/s3/protocol/xml.h"

namespace gfs::s3 {

namespace {

constexpr std::ptrdiff_t kTagKeyMax = 128, kTagValueMax = 256;  // characters
constexpr std::size_t kTagBytesMax = 4000;

bool is_tag_text(std::string_view text, std::ptrdiff_t most) {
  const auto begins_character = [](unsigned char byte) { return (byte & 0xc0) != 0x80; };
  return is_utf8(text) && std::ranges::count_if(text, begins_character) <= most &&
         std::ranges::none_of(text, [](unsigned char byte) { return byte < ' '; });
}

Result<std::string> encode_tags(const Fields& tags, std::size_t most) {
  if (tags.size() > most) return reject(kInvalidTag, "there can be at most {} tags", most);
  std::string stored;
  for (const auto& [key, value] : tags) {
    if (key.empty() || !is_tag_text(key, kTagKeyMax) || !is_tag_text(value, kTagValueMax))
      return reject(kInvalidTag, "a tag's key has 1 to {} printable characters, and its value at most {}", kTagKeyMax,
                    kTagValueMax);
    for (const std::string& text : {key, value}) {
      put_varint(stored, text.size());
      stored += text;
    }
  }
  if (stored.size() > kTagBytesMax) return reject(kInvalidTag, "all tags together have at most {} bytes", kTagBytesMax);
  return stored;
}

}  // namespace

Result<std::string> tags_in_header(std::string_view header) {
  const Result<Fields> tags = parse_query(header);
  if (!tags) return reject(kInvalidArgument, "x-amz-tagging: {}", tags.error().message);
  return encode_tags(*tags, kObjectTagsMax);
}

Result<std::string> tags_in_xml(std::string_view text, std::size_t most) {
  pugi::xml_document document;
  Result<pugi::xml_node> root = parse_xml(document, text, "Tagging");
  if (!root) return fail(std::move(root));
  if (!root->child("TagSet")) return reject(kMalformedXML, "the element TagSet is missing");
  Fields tags;
  for (const pugi::xml_node tag : root->child("TagSet").children("Tag")) {
    if (!tags.emplace(text_in(tag.child("Key")), text_in(tag.child("Value"))).second)
      return reject(kInvalidTag, "two tags have the same key");
  }
  return encode_tags(tags, most);
}

Fields decode_tags(std::string_view stored) {
  Fields tags;
  ByteReader reader(stored);
  while (!reader.done()) {
    const std::string_view key = reader.bytes(reader.varint()), value = reader.bytes(reader.varint());
    tags.emplace(key, value);
  }
  return reader.failed() ? Fields() : tags;
}

std::string tags_as_header(std::string_view stored) {
  std::string header;
  for (const auto& [key, value] : decode_tags(stored))
    header += fmt::format("{}{}={}", header.empty() ? "" : "&", percent_encode(key), percent_encode(value));
  return header;
}

}  // namespace gfs::s3
