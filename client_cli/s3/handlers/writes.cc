#include "client_cli/s3/handlers/writes.h"

#include "base/mutant.h"
#include "client_cli/client/io/pack_writer.h"
#include "client_cli/s3/data/payload.h"
#include "client_cli/s3/handlers/conditional.h"
#include "client_cli/s3/handlers/tagging.h"
#include "client_cli/s3/protocol/documents.h"
#include "client_cli/s3/protocol/text.h"
#include "client_cli/s3/protocol/xml.h"

namespace gfs::s3 {

namespace {

constexpr std::size_t kDeletedAtOnce = 64;
constexpr std::uint64_t kSmallObject = client::Filesystem::kSmallFile;

struct StoredObject {
  Description description;
  WallMs mtime = 0;
};

Task<StoredObject> verify_and_commit(Call& call, Payload& payload, Description wanted, SendCommit send) {
  Result<Description> verified = payload.verify();
  if (!verified && MUTANT("finish_before_checksum")) (void)co_await commit_object(call, {}, send);
  Description description = co_await std::move(verified);
  description.headers = std::move(wanted.headers);
  description.tags = std::move(wanted.tags);
  const bus::FileInfo made = co_await commit_object(call, description, std::move(send));
  co_return StoredObject{std::move(description), made.mtime_ms};
}

Task<StoredObject> fill_and_commit(Call& call, Payload& payload, Description wanted, std::shared_ptr<client::File> file,
                                   Bytes start) {
  co_await file->write(0, start);
  co_await payload.write_to(*file, start.size());
  const SendCommit send = [&](bus::CommitFile ask) { return call.objects.commit(std::move(ask), file); };
  co_return co_await verify_and_commit(call, payload, std::move(wanted), send);
}

Task<StoredObject> store_object(Call& call, Payload& payload, Description wanted) {
  const bool is_directory = call.target.key.ends_with('/');
  const std::uint64_t expected = is_directory ? 0 : payload.size().value_or(kSmallObject);
  Bytes start;
  const bool is_packed = expected <= client::PackWriter::kFileMax && call.shared.buffers.has_spare_wholes();
  std::optional<Semaphore::Held> memory;
  if (is_packed || expected <= kSmallObject)
    memory = co_await call.shared.buffers.take_whole(call.shared.executor, expected);
  if (memory) {
    start = co_await payload.read_beyond(expected);
    const SendCommit send = [&](bus::CommitFile ask) {
      if (is_directory) ask.content = bus::CommitFile::Content::directory;
      return call.objects.commit(std::move(ask), start);
    };
    if (start.size() <= expected) co_return co_await verify_and_commit(call, payload, std::move(wanted), send);
    memory.reset();
  }
  if (is_directory)
    co_await reject(kInvalidArgument, "a key that ends with a slash is a directory, and cannot have content");
  // These checks spare the client a long upload.
  (void)co_await call.require_bucket(call.target.bucket);
  (void)co_await check_conditions(call, call.target.key, call.http.headers);
  const std::shared_ptr<client::File> file = co_await call.objects.begin(call.object_path(), 1h);
  Result<StoredObject> stored =
      co_await fill_and_commit(call, payload, std::move(wanted), file, std::move(start)).outcome();
  if (!stored) (void)co_await call.objects.drop(file->info().inode).outcome();
  co_return std::move(stored);
}

Task<HttpResponse> copy_once(Call& call) {
  const std::string_view directive = call.header("x-amz-metadata-directive");
  if (!directive.empty() && directive != "COPY" && directive != "REPLACE")
    co_await reject(kInvalidArgument, "x-amz-metadata-directive must be COPY or REPLACE");
  const std::string_view tagging = call.header("x-amz-tagging-directive");
  if (!tagging.empty() && tagging != "COPY" && tagging != "REPLACE")
    co_await reject(kInvalidArgument, "x-amz-tagging-directive must be COPY or REPLACE");
  (void)co_await call.require_bucket(call.target.bucket);
  const Object source = co_await find_copy_source(call);
  const std::optional<Description> known = Description::decode(source.description);
  Description description = known.value_or(Description());
  const Algorithm algorithm = co_await algorithm_in(call, "x-amz-checksum-algorithm", description.algorithm);
  description.tags = source.tags;
  if (tagging == "REPLACE") description.tags = co_await requested_tags(call);
  if (directive == "REPLACE") {
    description.headers = co_await stored_headers(call.http.headers, call.target.key);
  } else if (source.key == call.object_path() && algorithm == description.algorithm) {
    if (tagging != "REPLACE")
      co_await reject(kInvalidRequest, "an object can be copied to itself only to replace its metadata");
    // A new file would be a new job.
    if (known) {
      (void)co_await check_conditions(call, call.target.key, call.http.headers);
      co_await replace_tags(call, source, description.tags);
      co_return copied_response("CopyObjectResult", description, source.mtime_ms);
    }
  }
  // The data has to pass through the gateway if its digests are not known.
  if (!known || algorithm != known->algorithm || source.appends || source.size == 0 || call.target.key.ends_with('/')) {
    Payload payload = co_await Payload::of_copy(call, source, {0, source.size}, algorithm);
    const StoredObject stored = co_await store_object(call, payload, description);
    co_return copied_response("CopyObjectResult", stored.description, stored.mtime);
  }
  const SendCommit send = [&](bus::CommitFile ask) {
    ask.content = bus::CommitFile::Content::copy;
    ask.source = source.key;
    ask.source_version = source.version;
    return call.objects.commit(std::move(ask));
  };
  description.upload = 0;
  const bus::FileInfo made = co_await commit_object(call, description, send);
  co_return copied_response("CopyObjectResult", description, made.mtime_ms);
}

}  // namespace

Task<HttpResponse> put_object(Call& call) {
  co_await check_key(call.target.key);
  Description wanted;
  wanted.headers = co_await stored_headers(call.http.headers, call.target.key);
  wanted.tags = co_await requested_tags(call);
  Payload payload = co_await Payload::of_request(call);
  co_return stored_response((co_await store_object(call, payload, std::move(wanted))).description);
}

Task<HttpResponse> copy_object(Call& call) {
  co_await check_key(call.target.key);
  co_return co_await repeat_after_races(call, &copy_once);
}

Task<HttpResponse> delete_object(Call& call) {
  co_await remove_object(call, call.target.key, call.http.headers);
  co_return HttpResponse{204};
}

Task<HttpResponse> delete_objects(Call& call) {
  (void)co_await call.require_bucket(call.target.bucket);
  const Deletions asked = co_await parse_deletions((co_await read_document(call)).view());
  XmlWriter xml("DeleteResult");
  for (std::size_t next = 0; next < asked.keys.size();) {
    std::vector<Task<>> batch;
    for (std::size_t i = next; i < std::min(next + kDeletedAtOnce, asked.keys.size()); ++i)
      batch.push_back(remove_object(call, asked.keys[i].first, asked.keys[i].second));
    for (const Result<>& removed : co_await all_of(std::move(batch))) {
      const std::string& key = asked.keys[next++].first;
      if (key.size() > bus::ListObjects::kKeyMax) {
        xml.open("Error").add("Key", key.substr(0, bus::ListObjects::kKeyMax)).add("Code", kKeyTooLongError.name);
        xml.add("Message", check_key(key).error().message).close();
        continue;
      }
      if (removed && !asked.quiet) xml.open("Deleted").add("Key", key).close();
      if (removed) continue;
      // Each further batch would wait for the cluster as well.
      const ErrorCode code = code_of(removed.error());
      if (code.status >= 500) co_await with_code(code, {Code::unavailable, removed.error().message});
      xml.open("Error").add("Key", key).add("Code", code.name).add("Message", removed.error().message).close();
    }
  }
  co_return xml.response();
}

Task<Object> find_copy_source(Call& call) {
  std::string_view text = call.header("x-amz-copy-source");
  if (text.starts_with('/') || text.starts_with("%2F")) text.remove_prefix(text.starts_with('/') ? 1 : 3);
  const Target name = co_await parse_target(fmt::format("/{}", text));
  if (name.key.empty()) co_await reject(kInvalidArgument, "x-amz-copy-source must be BUCKET/KEY");
  if (!name.query.empty() && field(name.query, "versionId") != "null")
    co_await reject(kNotImplemented, "versions are not supported");
  Object source = co_await call.require_object(name.bucket, name.key, client::VersionReader::Use::content);
  // The copy would not be marked as incomplete.
  const bus::WriteState& writes = source.content->found().writes;
  if (writes.being_written && !source.appends && writes.quiet_ms < to_ms(client::kQuietMax))
    co_await fail(Code::unavailable, "{} is being written", source.key);
  if (evaluate(call.http.headers, etag_of(source), last_change_of(source), "x-amz-copy-source-") != Precondition::holds)
    co_await reject(kPreconditionFailed, "a condition on the source does not hold");
  co_return source;
}

HttpResponse stored_response(const Description& description) {
  HttpResponse response{200, {{"etag", description.etag()}}};
  description.add_checksum_headers(response.headers);
  return response;
}

HttpResponse copied_response(std::string_view root, const Description& description, WallMs mtime) {
  XmlWriter xml(root);
  xml.add("LastModified", iso_date(mtime)).add("ETag", description.etag());
  if (description.algorithm != Algorithm::none)
    xml.add("Checksum" + algorithm_name(description.algorithm), description.checksum_text());
  return xml.response();
}

}  // namespace gfs::s3
