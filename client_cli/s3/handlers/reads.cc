#include "client_cli/s3/handlers/reads.h"

#include <set>

#include "bus/codec/base64.h"
#include "client_cli/s3/data/object_reader.h"
#include "client_cli/s3/protocol/description.h"
#include "client_cli/s3/protocol/media_types.h"
#include "client_cli/s3/protocol/tags.h"
#include "client_cli/s3/protocol/text.h"
#include "client_cli/s3/protocol/xml.h"

namespace gfs::s3 {

namespace {

Result<Extent> extent_of_part(const Description& description, std::uint64_t size, std::uint64_t number) {
  if (number == 0 || number > std::max<std::uint64_t>(description.parts, 1))
    return reject(kInvalidPart, "the object has no part {}", number);
  if (description.parts == 0) return Extent{0, size};
  std::uint64_t offset = 0;
  for (const Description::Run& run : description.runs) {
    if (number <= run.count) return Extent{offset + (number - 1) * run.size, run.size};
    number -= run.count;
    offset += run.count * run.size;
  }
  return reject(kNotImplemented,
                "the parts of this object have too many different sizes: use Range instead of partNumber");
}

// nullopt: the whole object.
Result<std::optional<Extent>> choose_extent(const Call& call, const Object& object, const Description& description) {
  if (call.target.query.contains("partNumber")) {
    if (!call.header("range").empty()) return reject(kInvalidRequest, "Range and partNumber cannot be combined");
    Result<Extent> part = extent_of_part(description, object.size, call.number("partNumber", 0).value_or(0));
    if (!part) return fail(std::move(part));
    return *part;
  }
  const std::string_view known = call.header("if-range");
  if (!known.empty() && known != etag_of(object) && known != http_date(last_change_of(object))) return std::nullopt;
  return parse_range(call.header("range"), object.size);
}

Result<Fields> object_headers(const Call& call, const Object& object, const Description& description) {
  Fields headers = description.headers;
  headers.emplace("content-type", guess_content_type(call.target.key));
  if (!object.tags.empty()) headers["x-amz-tagging-count"] = std::to_string(decode_tags(object.tags).size());
  for (const std::string_view name : kContentHeaders) {
    const std::string value = call.parameter(fmt::format("response-{}", name));
    if (!is_header_value(value)) return reject(kInvalidArgument, "response-{} has an invalid character", name);
    if (!value.empty()) headers[std::string(name)] = value;
  }
  headers["etag"] = etag_of(object);
  headers["last-modified"] = http_date(object.mtime_ms);
  headers["accept-ranges"] = "bytes";
  if (object.content->found().writes.being_written) headers["x-gfs-incomplete"] = "true";
  if (description.parts > 0 && call.target.query.contains("partNumber"))
    headers["x-amz-mp-parts-count"] = std::to_string(description.parts);
  return headers;
}

Task<Bytes> next_piece(Shared& shared, std::shared_ptr<ObjectReader> reader, Bytes first) {
  Result<Bytes> piece = std::move(first);
  if (piece->empty()) piece = co_await reader->next().outcome();
  if (piece) shared.counters.bytes_sent += piece->size();
  if (!piece) ++shared.counters.server_errors;
  co_return std::move(piece);
}

Task<HttpResponse> respond_with(Call& call, Object object) {
  const Description description = Description::decode(object.description).value_or(Description());
  HttpResponse response{.length = object.size};
  response.headers = co_await object_headers(call, object, description);
  const Precondition condition = evaluate(call.http.headers, response.headers["etag"], last_change_of(object));
  if (condition == Precondition::failed)
    co_await reject(kPreconditionFailed, "a condition of the request does not hold");
  if (condition == Precondition::not_modified) {
    response.status = 304;
    co_return response;
  }
  const std::optional<Extent> chosen = co_await choose_extent(call, object, description);
  const Extent range = chosen.value_or(Extent{0, object.size});
  response.length = range.size;
  if (chosen && range.size > 0) {
    response.status = 206;
    response.headers["content-range"] = fmt::format("bytes {}-{}/{}", range.offset, range.end() - 1, object.size);
  }
  if (!chosen && lowercase(call.header("x-amz-checksum-mode")) == "enabled")
    description.add_checksum_headers(response.headers);
  if (call.http.method == "HEAD" || range.size == 0) co_return response;
  // The first piece is read before the status is sent, so that most failures can still be reported.
  const auto reader = std::make_shared<ObjectReader>(call, object, range);
  Bytes first = co_await reader->next();
  response.stream = [&shared = call.shared, reader, first = std::move(first)]() mutable {
    return next_piece(shared, reader, std::exchange(first, {}));
  };
  co_return response;
}

Task<HttpResponse> respond_with_object(Call& call) {
  using enum client::VersionReader::Use;
  Object object = co_await call.require_object(call.target.bucket, call.target.key,
                                               call.http.method == "HEAD" ? attributes : content);
  co_return co_await respond_with(call, std::move(object));
}

// The checksums of parts are not stored, and neither are sizes that vary too much.
Result<> add_parts(XmlWriter& xml, const Call& call, const Object& object, const Description& description) {
  constexpr std::uint64_t kPageMax = 1000;
  const auto number_in = [&call](std::string_view header, std::uint64_t otherwise) {
    return call.header(header).empty() ? otherwise : parse_number(call.header(header));
  };
  const std::optional<std::uint64_t> marker = number_in("x-amz-part-number-marker", 0);
  const std::optional<std::uint64_t> most = number_in("x-amz-max-parts", kPageMax);
  if (!marker || !most) return reject(kInvalidArgument, "x-amz-max-parts and x-amz-part-number-marker must be numbers");
  const std::uint64_t listed = description.runs.empty() ? 0 : description.parts;
  const std::uint64_t after = std::min(*marker, listed), last = std::min(after + std::min(*most, kPageMax), listed);
  xml.open("ObjectParts").add("PartsCount", description.parts).add("PartNumberMarker", *marker).add("MaxParts", *most);
  xml.add("NextPartNumberMarker", last).add("IsTruncated", *most > 0 && last < listed);
  for (std::uint64_t number = after + 1; number <= last; ++number) {
    const std::uint64_t size = extent_of_part(description, object.size, number).value_or(Extent()).size;
    xml.open("Part").add("PartNumber", number).add("Size", size).close();
  }
  xml.close();
  return {};
}

}  // namespace

Task<HttpResponse> get_object(Call& call) { return repeat_after_races(call, &respond_with_object); }

Task<HttpResponse> get_object_attributes(Call& call) {
  const Object object =
      co_await call.require_object(call.target.bucket, call.target.key, client::VersionReader::Use::attributes);
  const Description description = Description::decode(object.description).value_or(Description());
  const std::vector<std::string_view> names = split(call.header("x-amz-object-attributes"), ',');
  if (names.empty()) co_await reject(kInvalidRequest, "x-amz-object-attributes is missing");
  XmlWriter xml("GetObjectAttributesResponse");
  for (const std::string_view name : std::set(names.begin(), names.end())) {
    if (name == "ETag") {
      const std::string quoted = etag_of(object);
      xml.add(name, quoted.substr(1, quoted.size() - 2));
    } else if (name == "ObjectSize") {
      xml.add(name, object.size);
    } else if (name == "StorageClass") {
      xml.add(name, "STANDARD");
    } else if (name == "Checksum") {
      if (description.algorithm == Algorithm::none) continue;
      xml.open(name).add("Checksum" + algorithm_name(description.algorithm), base64(description.checksum));
      xml.add("ChecksumType", description.checksum_type()).close();
    } else if (name != "ObjectParts") {
      co_await reject(kInvalidArgument, "there is no attribute {}", name);
    } else if (description.parts > 0) {
      co_await add_parts(xml, call, object, description);
    }
  }
  HttpResponse response = xml.response();
  response.headers["last-modified"] = http_date(object.mtime_ms);
  co_return response;
}

}  // namespace gfs::s3
