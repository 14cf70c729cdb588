#include "client_cli/s3/page/changes.h"

#include "client_cli/s3/data/payload.h"
#include "client_cli/s3/handlers/writes.h"
#include "client_cli/s3/page/history.h"
#include "client_cli/s3/protocol/description.h"
#include "client_cli/s3/protocol/text.h"
#include "client_cli/transfer/paths.h"

namespace gfs::s3::page {

namespace {

// The client's calls follow symbolic links in a path, which could lead out of the gateway's root.
Task<> require_parent(Visit& visit, std::string path) { (void)co_await visit.require(transfer::parent_of(path)); }

}  // namespace

Task<HttpResponse> check_target(Visit& visit) {
  const std::string path = co_await visit.entry_path();
  const Object found = co_await visit.call.objects.look(path);
  if (found.kind == Object::Kind::missing) co_return json_response({{"exists", false}});
  const bool has_trash = co_await visit.has_trash(transfer::parent_of(path));
  co_return json_response({{"exists", true},
                           {"is_file", found.kind == Object::Kind::file},
                           {"size", found.size},
                           {"etag", encoded(etag_of(found))},
                           {"mtime_ms", found.mtime_ms},
                           {"is_hard_linked", found.is_hard_linked},
                           {"has_trash", has_trash && !found.is_hard_linked}});
}

Task<HttpResponse> upload_file(Visit& visit) {
  const std::string path = co_await visit.entry_path();
  co_await visit.aim_at(path);
  Call& call = visit.call;
  if (parse_number(call.header("content-length")) > kPayloadMax)
    co_await reject(kEntityTooLarge, "the page uploads files of up to 5 GiB");
  // No content type is stored, so the S3 port does not serve the file as a web page either.
  std::erase_if(call.http.headers, [](const auto& header) { return header.first != "content-length"; });
  const bool replaces = visit.has("replace");
  call.http.headers[replaces ? "if-match" : "if-none-match"] = replaces ? call.parameter("replace") : "*";
  Result<HttpResponse> stored = co_await put_object(call).outcome();
  const bool is_unexpected = !stored && code_of(stored.error()).status == kPreconditionFailed.status;
  if (is_unexpected && replaces) co_await reject(kChanged, "{} has changed since you agreed to replace it", path);
  if (is_unexpected) co_await fail(Code::already_exists, "{} already exists", path);
  (void)co_await std::move(stored);
  co_return json_response(Json::object());
}

Task<HttpResponse> create_folder(Visit& visit) {
  const std::string path = co_await visit.entry_path();
  co_await require_parent(visit, path);
  if (!visit.has("existing") || (co_await visit.call.objects.look(path)).kind != Object::Kind::directory)
    (void)co_await visit.call.filesystem->make_directory(path);
  co_return json_response(Json::object());
}

Task<HttpResponse> rename_entry(Visit& visit) {
  const std::string source = co_await visit.entry_path(), target = co_await visit.entry_path("to");
  (void)co_await visit.require(source);
  co_await require_parent(visit, target);
  if (visit.has("replace") && etag_of(co_await visit.require(target)) != visit.call.parameter("replace"))
    co_await reject(kChanged, "{} has changed since you agreed to replace it", target);
  (void)co_await visit.call.filesystem->rename(source, target, visit.has("replace"));
  co_return json_response(Json::object());
}

Task<HttpResponse> delete_entry(Visit& visit) {
  const std::string path = co_await visit.entry_path();
  const Object found = co_await visit.require(path);
  const bool has_trash = co_await visit.has_trash(transfer::parent_of(path));
  if ((!has_trash || found.is_hard_linked) && !visit.has("permanently"))
    co_await reject(kNeedsConfirmation, "{} would not go to the trash", path);
  const bus::Remove::Reply removed = co_await visit.call.filesystem->remove(path, visit.has("recursive"));
  if (removed.item.value == 0) co_return json_response(Json::object());
  co_return json_response(co_await position_in_trash(visit, removed));
}

}  // namespace gfs::s3::page
