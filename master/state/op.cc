#include "master/state/op.h"

#include <algorithm>
#include <array>

#include "base/encoding/crc32c.h"
#include "bus/codec/codec_instances.h"
#include "master/state/replay_rules.h"

namespace gfs::master {

namespace {

constexpr std::size_t kPrefix = 3;
constexpr std::size_t kNamesLevel = 0x80;
static_assert(std::variant_size_v<OpBody> <= kNamesLevel);

template <class T>
Result<OpBody> decode_as(const Bytes& bytes) {
  Result<T> body = bus::decode<T>(bytes);
  if (!body) return fail(std::move(body));
  return OpBody(std::move(*body));
}

template <std::size_t... kKinds>
Result<OpBody> decode_body(std::size_t kind, const Bytes& bytes, std::index_sequence<kKinds...>) {
  static constexpr std::array kDecoders{&decode_as<std::variant_alternative_t<kKinds, OpBody>>...};
  if (kind >= kDecoders.size())
    return fail(Code::wrong_version, "op of kind {} is unknown: a newer program wrote it", kind);
  return kDecoders[kind](bytes);
}

template <std::size_t... kKinds>
constexpr auto names_of(std::index_sequence<kKinds...>) {
  return std::array{std::variant_alternative_t<kKinds, OpBody>::traits.name...};
}

std::uint32_t digest_of(const Bytes& body, std::size_t kind) {
  return std::max(crc32c(body.span(), static_cast<std::uint32_t>(kind)), 1u);
}

}  // namespace

std::uint32_t digest_of(const OpBody& body) {
  return digest_of(std::visit([](const auto& one) { return bus::encode(one); }, body), body.index());
}

std::string encode_op(Op& op) {
  Bytes body = std::visit([](const auto& one) { return bus::encode(one); }, op.body);
  if (op.header.digest == 0) op.header.digest = digest_of(body, op.body.index());
  Bytes header = bus::encode(op.header);
  std::string text;
  text.reserve(kPrefix + header.size() + body.size());
  text += static_cast<char>(op.body.index() | (names_level(op.header) ? kNamesLevel : 0));
  text += static_cast<char>(header.size() & 255);
  text += static_cast<char>(header.size() >> 8);
  text += header.view();
  text += body.view();
  return text;
}

std::size_t kind_of_op(std::string_view text) { return static_cast<std::uint8_t>(text.front()) & ~kNamesLevel; }

std::string_view name_of_op(std::size_t kind) {
  static constexpr auto kNames = names_of(std::make_index_sequence<std::variant_size_v<OpBody>>());
  return kNames[kind];
}

Bytes body_bytes(const Bytes& bytes) {
  const std::size_t header_size = bytes.data()[1] | static_cast<std::size_t>(bytes.data()[2]) << 8;
  return bytes.slice(kPrefix + header_size);
}

Result<Op> decode_op(const Bytes& bytes) {
  if (bytes.size() < kPrefix) return fail(Code::malformed, "an op of {} bytes", bytes.size());
  std::size_t header_size = bytes.data()[1] | static_cast<std::size_t>(bytes.data()[2]) << 8;
  if (bytes.size() < kPrefix + header_size) return fail(Code::malformed, "an op whose header is cut off");
  Result<OpHeader> header = bus::decode<OpHeader>(bytes.slice(kPrefix, header_size));
  if (!header) return fail(std::move(header));
  if (!is_known_level(header->level))
    return fail(Code::wrong_version, "log level {} is unknown: a newer program wrote it", header->level);
  const std::size_t kind = names_level(*header) ? kind_of_op(bytes.view()) : bytes.data()[0];
  Result<OpBody> body =
      decode_body(kind, bytes.slice(kPrefix + header_size), std::make_index_sequence<std::variant_size_v<OpBody>>());
  if (!body) return fail(std::move(body));
  return Op{*header, std::move(*body)};
}

}  // namespace gfs::master
