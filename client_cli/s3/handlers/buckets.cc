#include "client_cli/s3/handlers/buckets.h"

#include "client_cli/s3/data/payload.h"
#include "client_cli/s3/multipart/upload.h"
#include "client_cli/s3/protocol/text.h"
#include "client_cli/s3/protocol/xml.h"

namespace gfs::s3 {

Task<HttpResponse> create_bucket(Call& call) {
  if (const Bytes text = co_await read_document(call); !text.empty()) {
    pugi::xml_document document;
    for (const pugi::xml_node setting : co_await parse_xml(document, text.view(), "CreateBucketConfiguration")) {
      if (setting.first_child() && std::string_view(setting.name()) != "LocationConstraint")
        co_await reject(kNotImplemented, "the setting {} is not supported", setting.name());
    }
  }
  // Many clients create their bucket before each upload, also with a key that is limited to it.
  const Object present = co_await call.objects.look(call.bucket_path());
  if (present.kind != Object::Kind::directory || !present.writable) {
    if (Result<> valid = client::check_bucket_name(call.target.bucket); !valid)
      co_await with_code(kInvalidBucketName, valid.error());
    Result<> prepared = co_await call.objects.prepare_root(call.shared.settings.root).outcome();
    // The directory to which the key is limited has been removed.
    if (!prepared && prepared.error().code == Code::not_found)
      co_await reject(kAccessDenied, "this access key cannot create the bucket: {}", prepared.error().message);
    co_await std::move(prepared);
    (void)co_await call.filesystem->make_directory(call.bucket_path(), true);
  }
  co_return HttpResponse{200, {{"location", "/" + percent_encode(call.target.bucket)}}};
}

Task<HttpResponse> head_bucket(Call& call) {
  (void)co_await call.require_bucket(call.target.bucket);
  co_return HttpResponse();
}

Task<HttpResponse> delete_bucket(Call& call) {
  (void)co_await call.require_bucket(call.target.bucket);
  const bus::RemoveFile ask{call.shared.settings.root, call.target.bucket, bus::RemoveFile::Target::bucket};
  Result<> removed = co_await call.objects.remove(ask).outcome();
  if (!removed && removed.error().code == Code::not_empty) {
    // Unfinished uploads alone do not keep a bucket.
    const bus::ListObjects first{.top = call.bucket_path(), .limit = 1};
    const bus::ListObjects::Reply page = co_await call.objects.list(first);
    if (!page.entries.empty() || !page.next.empty()) co_await fail(std::move(removed));
    for (Upload& upload : co_await Upload::list(call)) co_await upload.discard();
    removed = co_await call.objects.remove(ask).outcome();
    if (!removed && removed.error().code == Code::not_empty)
      removed.error().message += ": it has files that S3 does not show, such as symbolic links";
  }
  co_await std::move(removed);
  co_return HttpResponse{204};
}

}  // namespace gfs::s3
