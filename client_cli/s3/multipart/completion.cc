#include "client_cli/s3/multipart/completion.h"

#include "base/encoding/hash64.h"
#include "base/mutant.h"
#include "bus/codec/base64.h"
#include "client_cli/s3/data/payload.h"
#include "client_cli/s3/handlers/conditional.h"
#include "client_cli/s3/multipart/upload.h"
#include "client_cli/s3/protocol/documents.h"
#include "client_cli/s3/protocol/text.h"
#include "client_cli/s3/protocol/xml.h"

namespace gfs::s3 {

namespace {

// Identifies a completion by its upload and its parts.
std::uint64_t completion_hash(std::string text, const PartList& list) {
  for (const auto& [number, part] : list) text += fmt::format(" {} {}", number, part.etag);
  std::erase(text, '"');
  return hash64(text.data(), text.size());
}

Result<std::vector<Part>> select_parts(const PartList& list, const Upload::Records& records, std::uint64_t part_min) {
  std::vector<Part> parts;
  for (const auto& [number, listed] : list) {
    const auto found = records.parts.find(number);
    if (found == records.parts.end()) return reject(kInvalidPart, "part {} has not been uploaded", number);
    const Description& digests = found->second.digests;
    const bool same_checksum = listed.checksum.empty() ||
                               (listed.algorithm == digests.algorithm && listed.checksum == digests.checksum_text());
    if (!same_etag(listed.etag, digests.etag()) || !same_checksum)
      return reject(kInvalidPart, "part {} has another ETag or checksum", number);
    if (!parts.empty() && parts.back().extent.size < part_min)
      return reject(kEntityTooSmall, "each part but the last needs at least {} bytes", part_min);
    parts.push_back(found->second);
  }
  return parts;
}

Description describe_whole(Description whole, const std::vector<Part>& parts) {
  const bool combines = !whole.composite && is_crc(whole.algorithm);
  Digest md5(Algorithm::md5), composite(whole.algorithm);
  for (const Part& part : parts) {
    md5.add(part.digests.md5);
    composite.add(part.digests.checksum);
    if (combines)
      whole.checksum = combine_crcs(whole.algorithm, whole.checksum, part.digests.checksum, part.extent.size);
    if (whole.runs.empty() || whole.runs.back().size != part.extent.size) whole.runs.push_back({part.extent.size, 0});
    ++whole.runs.back().count;
  }
  if (whole.runs.size() > Description::kRunsMax) whole.runs.clear();
  if (!combines) whole.checksum = composite.take();
  whole.md5 = md5.take();
  whole.parts = parts.size();
  return whole;
}

Result<> check_whole(const Fields& claims, const Description& whole, std::uint64_t size) {
  for (const Algorithm algorithm : kChecksumAlgorithms) {
    const std::string_view sent = field(claims, checksum_header(algorithm));
    if (sent.empty()) continue;
    if (algorithm != whole.algorithm)
      return reject(kInvalidRequest, "the upload was not created with the checksum {}", algorithm_name(algorithm));
    if (sent != whole.checksum_text() && sent != base64(whole.checksum))
      return reject(kBadDigest, "the object does not match {}", checksum_header(algorithm));
  }
  const std::string_view type = field(claims, "x-amz-checksum-type"), length = field(claims, "x-amz-mp-object-size");
  if (!type.empty() && type != whole.checksum_type())
    return reject(kBadDigest, "the upload has another type of checksum");
  if (!length.empty() && parse_number(length) != size)
    return reject(kInvalidRequest, "the parts have {} bytes, not x-amz-mp-object-size", size);
  return {};
}

// A part in the upload's file keeps its claim. Any further claim is of a part that is not listed, or still being written.
bool are_in_place(const Upload& upload, const Upload::Records& records, const std::vector<Part>& parts) {
  std::uint64_t end = 0;
  for (const Part& part : parts) {
    if (part.file != upload.file || part.extent.offset != std::exchange(end, part.extent.end())) return false;
  }
  return records.claims.size() == parts.size() || MUTANT("complete_with_open_attempt");
}

Task<> copy_and_commit(Call& call, const std::vector<Part>& parts, Description whole,
                       std::shared_ptr<client::File> file) {
  for (const Part& part : parts) {
    Object source{{call.object_path(), {part.file}}, Object::Kind::other};
    Payload payload = co_await Payload::of_copy(call, std::move(source), part.extent, Algorithm::none);
    co_await payload.write_to(*file, file->size());
    if ((co_await payload.verify()).md5 != part.digests.md5)
      co_await fail(Code::corrupt, "a part of {} no longer matches its ETag", call.object_path());
  }
  // An abort, or another completion, may have ended the upload meanwhile.
  (void)co_await Upload::open(call);
  const SendCommit send = [&](bus::CommitFile ask) { return call.objects.commit(std::move(ask), file); };
  (void)co_await commit_object(call, std::move(whole), send);
}

Task<Description> assemble(Call& call, const PartList& list, const Fields& claims, std::uint64_t hash) {
  Upload upload = co_await Upload::open(call);
  co_await upload.check_alive();
  co_await upload.close();
  const Upload::Records records = co_await upload.records();
  const std::vector<Part> parts = co_await select_parts(list, records, call.shared.settings.part_min);
  std::uint64_t size = 0;
  for (const Part& part : parts) size += part.extent.size;
  Description whole = describe_whole(upload.description, parts);
  whole.upload = hash;
  co_await check_whole(claims, whole, size);
  // A failed attempt may have left bytes after the last part.
  if (are_in_place(upload, records, parts) && co_await call.objects.size_of(upload.file) == size) {
    const SendCommit send = [&](bus::CommitFile ask) {
      ask.content = bus::CommitFile::Content::unfinished;
      ask.inode = upload.file;
      ask.size = size;
      return call.objects.commit(std::move(ask));
    };
    Result<bus::FileInfo> made = co_await commit_object(call, whole, send).outcome();
    if (!made && made.error().code == Code::not_found) (void)co_await upload.discard().outcome();
    (void)co_await std::move(made);
    co_return whole;
  }
  (void)co_await check_conditions(call, call.target.key, call.http.headers);
  const std::shared_ptr<client::File> file = co_await call.objects.begin(call.object_path(), 1h);
  Result<> copied = co_await copy_and_commit(call, parts, whole, file).outcome();
  if (copied) co_return whole;
  (void)co_await call.objects.drop(file->info().inode).outcome();
  co_return fail(std::move(copied));
}

Task<std::optional<Description>> find_completed(Call& call, std::uint64_t hash) {
  auto present = Description::decode((co_await call.find_object(call.target.bucket, call.target.key)).description);
  co_return present && present->upload == hash ? present : std::nullopt;
}

}  // namespace

Task<HttpResponse> complete_upload(Call& call) {
  // In this request, these headers are about the object instead of the body.
  const Fields claims = call.http.headers;
  std::erase_if(call.http.headers, [](const auto& header) { return header.first.starts_with("x-amz-checksum-"); });
  const PartList list = co_await parse_part_list((co_await read_document(call)).view());
  const std::uint64_t hash = completion_hash(call.parameter("uploadId"), list);
  std::optional<Description> whole = co_await find_completed(call, hash);
  if (!whole) {
    Result<Description> made = co_await assemble(call, list, claims, hash).outcome();
    // A repeat of this request may have been faster.
    if (!made) whole = (co_await find_completed(call, hash).outcome()).value_or(std::nullopt);
    if (!whole) whole = co_await std::move(made);
  }
  if (Result<Upload> upload = co_await Upload::open(call).outcome()) (void)co_await upload->discard().outcome();
  XmlWriter xml("CompleteMultipartUploadResult");
  xml.add("Location", call.target.sent_path)
      .add("Bucket", call.target.bucket)
      .add("Key", call.target.key)
      .add("ETag", whole->etag());
  if (whole->algorithm != Algorithm::none)
    xml.add("Checksum" + algorithm_name(whole->algorithm), whole->checksum_text())
        .add("ChecksumType", whole->checksum_type());
  co_return xml.response();
}

}  // namespace gfs::s3
