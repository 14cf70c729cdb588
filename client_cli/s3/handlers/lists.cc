#include "client_cli/s3/handlers/lists.h"

#include "bus/codec/base64.h"
#include "client_cli/s3/protocol/description.h"
#include "client_cli/s3/protocol/text.h"
#include "client_cli/s3/protocol/xml.h"

namespace gfs::s3 {

namespace {

struct Listing {
  std::size_t size() const { return objects.size() + groups.size(); }

  std::vector<bus::ListObjects::Entry> objects, groups;
  std::string last;
  bool truncated = false;
};

// A listing without the file would pass for complete. With an escaped name it would be out of order, and clients that
// merge sorted listings would then skip or delete the neighbours.
Result<> check_listable(const std::string& top, const std::string& key) {
  const bool is_too_long = key.size() > bus::ListObjects::kKeyMax;
  if (!is_too_long && is_utf8(key)) return {};
  return reject(kKeyConflict, "{} has an entry that cannot be listed, because its key is {}; rename or move {}", top,
                is_too_long ? "too long" : "not UTF-8", percent_encode(key, " /"));
}

enum class Listed : std::uint8_t { objects, buckets };

Task<Listing> collect(Call& call, std::string top, ListQuery query, std::string after,
                      Listed listed = Listed::objects) {
  Listing found{.last = std::move(after)};
  bus::ListObjects ask{.top = std::move(top), .prefix = query.prefix, .shallow = query.delimiter == "/"};
  do {
    // No byte of UTF-8 is 0xff, so this skips a whole group.
    const std::string group = found.last.starts_with(query.prefix) ? query.group_of(found.last) : "";
    ask.from = std::max(ask.from, group.empty() ? found.last + '\0' : group + '\xff');
    ask.limit = static_cast<std::uint32_t>(query.limit - found.size() + 1);
    bus::ListObjects::Reply page = co_await call.objects.list(ask);
    for (bus::ListObjects::Entry& entry : page.entries) {
      const std::string common = query.group_of(entry.key);
      if (!common.empty()) entry.key = common;
      if (entry.key <= found.last) continue;
      if (listed == Listed::buckets && !is_utf8(entry.key)) continue;  // it is not a bucket
      if (found.size() == query.limit) {
        found.truncated = query.limit > 0;
        co_return found;
      }
      co_await check_listable(ask.top, entry.key);
      found.last = entry.key;
      (common.empty() ? found.objects : found.groups).push_back(std::move(entry));
    }
    ask.from = std::move(page.next);
  } while (!ask.from.empty());
  co_return found;
}

HttpResponse finish_listing(XmlWriter& xml, const Call& call, const ListQuery& query, const Listing& found,
                            bool with_owner) {
  const bool as_versions = call.target.query.contains("versions");
  xml.add("Name", call.target.bucket).add("Prefix", query.encoded(query.prefix)).add("MaxKeys", query.limit);
  if (!query.delimiter.empty()) xml.add("Delimiter", query.encoded(query.delimiter));
  if (query.url_encoded) xml.add("EncodingType", "url");
  xml.add("IsTruncated", found.truncated);
  for (const bus::ListObjects::Entry& entry : found.objects) {
    xml.open(as_versions ? "Version" : "Contents").add("Key", query.encoded(entry.key));
    if (as_versions) xml.add("VersionId", "null").add("IsLatest", true);
    xml.add("LastModified", iso_date(entry.mtime_ms)).add("ETag", etag_of(entry)).add("Size", entry.size);
    if (with_owner) xml.add_owner();
    xml.add("StorageClass", "STANDARD").close();
  }
  for (const bus::ListObjects::Entry& group : found.groups)
    xml.open("CommonPrefixes").add("Prefix", query.encoded(group.key)).close();
  return xml.response();
}

// A token is the last key of the previous page, percent-encoded.
Result<std::string> position_of(const Call& call) {
  const std::optional<std::string> key = percent_decode(call.parameter("continuation-token"));
  if (!key) return reject(kInvalidArgument, "the continuation token is invalid");
  return key->empty() ? call.parameter("start-after") : *key;
}

}  // namespace

Result<ListQuery> ListQuery::of(const Call& call, std::string_view limit_name) {
  Result<std::uint64_t> wanted = call.number(limit_name, kLimitMax);
  if (!wanted) return fail(std::move(wanted));
  const std::string encoding = call.parameter("encoding-type");
  if (!encoding.empty() && encoding != "url") return reject(kInvalidArgument, "encoding-type must be url");
  return ListQuery{call.parameter("prefix"), call.parameter("delimiter"), std::min(*wanted, kLimitMax),
                   !encoding.empty()};
}

std::string ListQuery::group_of(std::string_view key) const {
  const std::size_t at = delimiter.empty() ? key.npos : key.find(delimiter, prefix.size());
  return std::string(at == key.npos ? "" : key.substr(0, at + delimiter.size()));
}

std::string ListQuery::encoded(std::string_view key) const {
  return url_encoded ? percent_encode(key, "/") : std::string(key);
}

Task<HttpResponse> list_buckets(Call& call) {
  constexpr std::uint64_t kBucketsMax = 10'000;
  const ListQuery query{call.parameter("prefix"), "/",
                        std::min(co_await call.number("max-buckets", kBucketsMax), kBucketsMax)};
  if (query.prefix.contains('/')) co_await reject(kInvalidArgument, "the name of a bucket has no slash");
  std::string after = co_await position_of(call);
  Result<Listing> listed =
      co_await collect(call, call.shared.settings.root, query, std::move(after), Listed::buckets).outcome();
  if (!listed && listed.error().code == Code::not_found) listed = Listing();
  const Listing found = co_await std::move(listed);
  // Older clients know no pages, and would miss buckets.
  if (found.truncated && !call.target.query.contains("max-buckets"))
    co_await reject(kInvalidRequest, "the root has more than {} entries: use max-buckets", kBucketsMax);
  XmlWriter xml("ListAllMyBucketsResult");
  xml.add_owner().open("Buckets");
  for (const bus::ListObjects::Entry& bucket : found.groups)
    xml.open("Bucket").add("Name", without_slash(bucket.key)).add("CreationDate", iso_date(bucket.mtime_ms)).close();
  xml.close();
  if (found.truncated) xml.add("ContinuationToken", percent_encode(found.last));
  co_return xml.response();
}

Task<HttpResponse> list_objects(Call& call) {
  const ListQuery query = co_await ListQuery::of(call, "max-keys");
  const Listing found = co_await collect(call, call.bucket_path(), query, call.parameter("marker"));
  XmlWriter xml("ListBucketResult");
  xml.add("Marker", query.encoded(call.parameter("marker")));
  if (found.truncated) xml.add("NextMarker", query.encoded(found.last));
  co_return finish_listing(xml, call, query, found, true);
}

Task<HttpResponse> list_objects_v2(Call& call) {
  if (call.parameter("list-type") != "2") co_await reject(kInvalidArgument, "list-type must be 2");
  const ListQuery query = co_await ListQuery::of(call, "max-keys");
  const Listing found = co_await collect(call, call.bucket_path(), query, co_await position_of(call));
  XmlWriter xml("ListBucketResult");
  xml.add("KeyCount", found.size());
  if (call.target.query.contains("continuation-token"))
    xml.add("ContinuationToken", call.parameter("continuation-token"));
  if (call.target.query.contains("start-after")) xml.add("StartAfter", query.encoded(call.parameter("start-after")));
  if (found.truncated) xml.add("NextContinuationToken", percent_encode(found.last));
  co_return finish_listing(xml, call, query, found, call.parameter("fetch-owner") == "true");
}

Task<HttpResponse> list_versions(Call& call) {
  const ListQuery query = co_await ListQuery::of(call, "max-keys");
  const Listing found = co_await collect(call, call.bucket_path(), query, call.parameter("key-marker"));
  XmlWriter xml("ListVersionsResult");
  xml.add("KeyMarker", query.encoded(call.parameter("key-marker")))
      .add("VersionIdMarker", call.parameter("version-id-marker"));
  if (found.truncated) xml.add("NextKeyMarker", query.encoded(found.last)).add("NextVersionIdMarker", "null");
  co_return finish_listing(xml, call, query, found, true);
}

}  // namespace gfs::s3
