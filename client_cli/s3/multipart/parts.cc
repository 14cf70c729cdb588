#include "client_cli/s3/multipart/parts.h"

#include <algorithm>

#include "client_cli/s3/data/payload.h"
#include "client_cli/s3/handlers/lists.h"
#include "client_cli/s3/handlers/tagging.h"
#include "client_cli/s3/handlers/writes.h"
#include "client_cli/s3/multipart/upload.h"
#include "client_cli/s3/protocol/text.h"
#include "client_cli/s3/protocol/xml.h"

namespace gfs::s3 {

namespace {

constexpr Duration kEndCheckMax = 3s;
constexpr std::size_t kAddedByCompletionMax = 600;  // to a description: the digests and the sizes of the parts

Task<Description> write_part(Payload& payload, client::File& file, std::uint64_t offset) {
  co_await payload.write_to(file, offset);
  Description digests = co_await payload.verify();
  co_await file.sync();
  co_return digests;
}

Task<Description> store_part(Call& call, Upload& upload, Payload& payload) {
  co_await upload.check_alive();
  const std::uint64_t number = co_await call.number("partNumber", 0);
  if (number == 0 || number > kPartsMax)
    co_await reject(kInvalidArgument, "partNumber must be from 1 to {}", kPartsMax);
  if (!payload.size()) co_await reject(kMissingContentLength, "a part must declare its length");
  const std::optional<std::uint64_t> slot = co_await upload.claim_slot(number, *payload.size());
  std::shared_ptr<client::File> file = slot ? call.objects.resume(upload.file, call.object_path()) : nullptr;
  if (!file) file = co_await call.objects.begin(call.object_path(), Upload::kKept);
  Result<Description> digests = co_await write_part(payload, *file, slot.value_or(0)).outcome();
  if (digests) {
    const Part part{file->info().inode, {slot.value_or(0), *payload.size()}, *digests};
    Result<> recorded = co_await upload.record_part(number, part).outcome();
    if (recorded) co_return std::move(digests);
    if (slot || recorded.error().outcome() == Outcome::may_have_happened) co_await std::move(recorded);
    digests = fail(std::move(recorded));
  }
  if (!slot) {
    (void)co_await call.objects.drop(file->info().inode).outcome();
  } else if (!payload.has_failed_write() && co_await file->sync().outcome()) {
    // The sync has told the master how far this attempt got, which the completion needs to know.
    (void)co_await upload.release_slot(number).outcome();
  }
  // If the upload has ended meanwhile, it does not matter which of the writes happened.
  if (code_of(digests.error()).status >= 500) {
    Result<Upload> still = co_await with_deadline(call.shared.executor, call.shared.executor.now() + kEndCheckMax,
                                                  "the upload", Upload::open(call))
                               .outcome();
    if (!still && code_of(still.error()).name == kNoSuchUpload.name) co_await fail(std::move(still));
  }
  co_return std::move(digests);
}

}  // namespace

Task<HttpResponse> create_upload(Call& call) {
  co_await check_key(call.target.key);
  if (call.target.key.ends_with('/'))
    co_await reject(kInvalidArgument, "a key that ends with a slash is a directory, and cannot have parts");
  Description wanted;
  wanted.headers = co_await stored_headers(call.http.headers, call.target.key);
  wanted.tags = co_await requested_tags(call);
  wanted.algorithm = co_await algorithm_in(call, "x-amz-checksum-algorithm", Algorithm::none);
  const std::string_view type = call.header("x-amz-checksum-type");
  const bool has_checksum = wanted.algorithm != Algorithm::none;
  wanted.composite =
      has_checksum && wanted.algorithm != Algorithm::crc64nvme && (type != "FULL_OBJECT" || !is_crc(wanted.algorithm));
  if (!type.empty() && (!has_checksum || type != wanted.checksum_type()))
    co_await reject(kInvalidRequest, "x-amz-checksum-type does not fit x-amz-checksum-algorithm");
  if (wanted.encode().size() + wanted.tags.size() + kAddedByCompletionMax > bus::CommitFile::kDescriptionMax)
    co_await reject(kMetadataTooLarge, "the metadata and the tags of a multipart upload have at most about {} bytes",
                    bus::CommitFile::kDescriptionMax - kAddedByCompletionMax);
  const Upload upload = co_await Upload::create(call, wanted);
  XmlWriter xml("InitiateMultipartUploadResult");
  HttpResponse response =
      xml.add("Bucket", call.target.bucket).add("Key", upload.key).add("UploadId", upload.id).response();
  if (has_checksum) {
    response.headers["x-amz-checksum-algorithm"] = algorithm_name(wanted.algorithm);
    response.headers["x-amz-checksum-type"] = wanted.checksum_type();
  }
  co_return response;
}

Task<HttpResponse> upload_part(Call& call) {
  Upload upload = co_await Upload::open(call);
  Payload payload = co_await Payload::of_request(call, upload.description.algorithm);
  co_return stored_response(co_await store_part(call, upload, payload));
}

Task<HttpResponse> copy_part(Call& call) {
  Upload upload = co_await Upload::open(call);
  const Object source = co_await find_copy_source(call);
  const Extent range = co_await parse_copy_range(call.header("x-amz-copy-source-range"), source.size);
  Payload payload = co_await Payload::of_copy(call, source, range, upload.description.algorithm);
  const Description digests = co_await store_part(call, upload, payload);
  co_return copied_response("CopyPartResult", digests, call.shared.executor.wall_now());
}

Task<HttpResponse> abort_upload(Call& call) {
  Upload upload = co_await Upload::open(call);
  co_await upload.discard();
  co_return HttpResponse{204};
}

Task<HttpResponse> list_parts(Call& call) {
  const ListQuery query = co_await ListQuery::of(call, "max-parts");
  std::uint64_t last = co_await call.number("part-number-marker", 0);
  Upload upload = co_await Upload::open(call);
  co_await upload.check_alive();
  const std::map<std::uint64_t, Part> parts = (co_await upload.records()).parts;
  XmlWriter xml("ListPartsResult");
  xml.add("Bucket", call.target.bucket)
      .add("Key", upload.key)
      .add("UploadId", upload.id)
      .add_owner("Initiator")
      .add_owner();
  xml.add("StorageClass", "STANDARD").add("PartNumberMarker", last).add("MaxParts", query.limit);
  auto next = parts.upper_bound(last);
  for (std::uint64_t count = 0; count < query.limit && next != parts.end(); ++count, ++next) {
    const auto& [number, part] = *next;
    last = number;
    xml.open("Part")
        .add("PartNumber", number)
        .add("LastModified", iso_date(part.mtime))
        .add("ETag", part.digests.etag());
    if (part.digests.algorithm != Algorithm::none)
      xml.add("Checksum" + algorithm_name(part.digests.algorithm), part.digests.checksum_text());
    xml.add("Size", part.extent.size).close();
  }
  co_return xml.add("NextPartNumberMarker", last).add("IsTruncated", query.limit > 0 && next != parts.end()).response();
}

Task<HttpResponse> list_uploads(Call& call) {
  const ListQuery query = co_await ListQuery::of(call, "max-uploads");
  std::vector<Upload> uploads = co_await Upload::list(call);
  std::ranges::sort(uploads, {}, [](const Upload& one) { return std::tie(one.key, one.id); });
  std::string last_key = call.parameter("key-marker"), last_id = call.parameter("upload-id-marker");
  XmlWriter xml("ListMultipartUploadsResult");
  xml.add("Bucket", call.target.bucket).add("KeyMarker", query.encoded(last_key)).add("UploadIdMarker", last_id);
  xml.add("Prefix", query.encoded(query.prefix)).add("MaxUploads", query.limit);
  if (!query.delimiter.empty()) xml.add("Delimiter", query.encoded(query.delimiter));
  if (query.url_encoded) xml.add("EncodingType", "url");
  std::uint64_t count = 0;
  for (const Upload& upload : uploads) {
    const std::string group = query.group_of(upload.key), key = group.empty() ? upload.key : group;
    const bool is_later = key > last_key || (key == last_key && !last_id.empty() && upload.id > last_id);
    if (!upload.key.starts_with(query.prefix) || !is_later || !upload.check_alive()) continue;
    if (++count > query.limit) break;
    last_key = key;
    last_id = group.empty() ? upload.id : "";
    if (!group.empty()) {
      xml.open("CommonPrefixes").add("Prefix", query.encoded(group)).close();
      continue;
    }
    xml.open("Upload").add("Key", query.encoded(key)).add("UploadId", upload.id).add_owner("Initiator").add_owner();
    xml.add("StorageClass", "STANDARD").add("Initiated", iso_date(upload.begun)).close();
  }
  xml.add("NextKeyMarker", query.encoded(last_key)).add("NextUploadIdMarker", last_id);
  co_return xml.add("IsTruncated", query.limit > 0 && count > query.limit).response();
}

}  // namespace gfs::s3
