#include "client_cli/s3/handlers/tagging.h"

#include "client_cli/s3/data/payload.h"
#include "client_cli/s3/protocol/tags.h"
#include "client_cli/s3/protocol/xml.h"

namespace gfs::s3 {

Task<HttpResponse> get_tags(Call& call) {
  const Object subject = co_await call.require_subject();
  XmlWriter xml("Tagging");
  xml.open("TagSet");
  for (const auto& [key, value] : decode_tags(subject.tags))
    xml.open("Tag").add("Key", key).add("Value", value).close();
  co_return xml.response();
}

Task<> replace_tags(Call& call, Object subject, std::string tags) {
  bus::CommitFile ask{.top = call.bucket_path(), .key = without_slash(call.target.key)};
  ask.content = bus::CommitFile::Content::tags;
  ask.tags = std::move(tags);
  ask.expect = subject.version;
  (void)co_await call.objects.commit(std::move(ask));
}

Task<HttpResponse> change_tags(Call& call) {
  const bool removes = call.http.method == "DELETE";
  std::string tags;
  if (!removes) {
    const Bytes text = co_await read_document(call);
    tags = co_await tags_in_xml(text.view(), call.target.key.empty() ? kBucketTagsMax : kObjectTagsMax);
  }
  for (int round = 1;; ++round) {
    const Object subject = co_await call.require_subject();
    if (!subject.writable) co_await reject(kAccessDenied, "this access key is read-only");
    if (subject.tags == tags) break;
    Result<> changed = co_await replace_tags(call, subject, tags).outcome();
    if (changed) break;
    if (changed.error().code != Code::conflict || round == kRacesMax) co_await fail(std::move(changed));
  }
  co_return HttpResponse{removes ? 204u : 200u};
}

Result<std::string> requested_tags(Call& call) { return tags_in_header(call.header("x-amz-tagging")); }

}  // namespace gfs::s3
