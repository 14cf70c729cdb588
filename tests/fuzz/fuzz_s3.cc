// Fuzz target: the parsers of the S3 gateway. The input is a request: its target, lines of NAME:VALUE, an empty line and
// the body. The body is read as aws-chunked, as XML, as a form and as the description of an object.
#include "base/check.h"
#include "bus/codec/base64.h"
#include "client_cli/s3/forms/form_decoder.h"
#include "client_cli/s3/forms/form_policy.h"
#include "client_cli/s3/protocol/chunk_decoder.h"
#include "client_cli/s3/protocol/conditions.h"
#include "client_cli/s3/protocol/description.h"
#include "client_cli/s3/protocol/documents.h"
#include "client_cli/s3/protocol/tags.h"
#include "client_cli/s3/protocol/text.h"
#include "client_cli/s3/protocol/xml.h"

namespace gfs::s3 {
namespace {

constexpr WallMs kNow = 1767225600000;  // 20260101T000000Z, as in the corpus
constexpr std::uint64_t kObjectSize = 1000;

void check_target(HttpRequest& request) {
  CHECK(percent_decode(percent_encode(request.target)) == request.target, "percent-encoding is reversible");
  Result<Target> target = parse_target(request.target, field(request.headers, "host"), "s3.test");
  if (!target) return;
  const std::string path = "/" + without_slash(target->key) + "/";
  const bool is_plain =
      !path.contains("/../") && !path.contains("//") && !path.contains("/.gfs-") && !path.contains('\0');
  CHECK(is_plain || !check_key(target->key), "a valid key stays in the visible part of its bucket");
  // The corpus has an access key of this secret, so that a request gets as far as the comparison of signatures.
  (void)authenticate(request, *target, client::AccessKeys(bus::Secret{}), kNow);
  unfold_query(target->query, request.headers);
}

void check_headers(const Fields& headers) {
  (void)evaluate(headers, "\"etag\"", kNow);
  (void)checksum_named(field(headers, "x-amz-checksum-algorithm"));
  const std::string_view range = field(headers, "range");
  for (const Extent extent : {parse_range(range, kObjectSize).value_or(std::nullopt).value_or(Extent()),
                              parse_copy_range(range, kObjectSize).value_or(Extent())})
    CHECK(extent.offset < kObjectSize && extent.size <= kObjectSize - extent.offset, "a range is within the object");
  if (const Result<Fields> stored = stored_headers(headers))
    CHECK(Description::decode(Description{.headers = *stored}.encode()).value().headers == *stored, "headers are kept");
}

std::optional<std::string> decode_chunks(std::string_view body, std::size_t cut, std::optional<SignatureChain> chain) {
  ChunkDecoder decoder(std::move(chain));
  std::string data;
  if (decoder.decode(body.substr(0, cut), data) && decoder.decode(body.substr(cut), data) && decoder.finish())
    return data;
  return std::nullopt;
}

std::optional<std::pair<Fields, std::string>> decode_form(std::string_view type, std::string_view body,
                                                          std::size_t step) {
  Result<FormDecoder> decoder = FormDecoder::of(type);
  std::string file;
  for (std::size_t at = 0; decoder && at < body.size(); at += step) {
    if (!decoder->decode(body.substr(at, step), file)) return std::nullopt;
  }
  if (!decoder || !decoder->has_whole_file()) return std::nullopt;
  return std::pair(decoder->fields(), file);
}

void check_form(const Fields& headers, std::string_view body) {
  const std::string_view type = field(headers, "content-type");
  const auto form = decode_form(type, body, body.size() + 1);
  CHECK(form == decode_form(type, body, 1 + body.size() % 7), "the pieces do not matter");
  if (form) (void)authenticate_form(form->first, client::AccessKeys(bus::Secret{}));
  if (form) (void)check_policy(form->first, kNow);
  (void)check_policy({{"policy", base64(body)}, {"key", "a"}}, kNow);
  if (const Result<std::string> tags = tags_in_xml(body, kObjectTagsMax))
    CHECK(tags_in_header(tags_as_header(*tags)).value() == *tags, "tags are the same in all their forms");
  (void)decode_tags(body);
}

void check_body(std::string_view body) {
  CHECK(decode_chunks(body, 0, {}) == decode_chunks(body, body.size() / 2, {}), "the pieces do not matter");
  (void)decode_chunks(body, 0, SignatureChain());
  if (const std::optional<Description> found = Description::decode(body))
    CHECK(Description::decode(found->encode()).value().encode() == found->encode(), "a description is kept");
  if (const Result<PartList> parts = parse_part_list(body))
    CHECK(parts->begin()->first > 0 && parts->rbegin()->first <= kPartsMax, "part numbers are within the limits");
  if (const Result<Deletions> deletions = parse_deletions(body))
    CHECK(!deletions->keys.empty(), "a deletion has a key");
  pugi::xml_document document;
  if (const Result<pugi::xml_node> root = parse_xml(document, body, "Key")) (void)text_in(*root);
  if (!is_utf8(body) || body.contains('\0')) return;
  const std::string written = XmlWriter("Object").add("Key", body).response().body;
  CHECK(text_in(parse_xml(document, written, "Object").value().child("Key")) == body, "a value stays text in XML");
}

}  // namespace
}  // namespace gfs::s3

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gfs::s3;
  auto [line, rest] = split_once({reinterpret_cast<const char*>(data), size}, '\n');
  HttpRequest request{"PUT", std::string(line)};
  while (true) {
    std::tie(line, rest) = split_once(rest, '\n');
    if (line.empty()) break;
    const auto [name, value] = split_once(line, ':');
    request.headers[lowercase(name)] = value;
  }
  check_target(request);
  check_headers(request.headers);
  check_body(rest);
  check_form(request.headers, rest);
  return 0;
}
