#include "client_cli/s3/call.h"

#include "client_cli/s3/protocol/text.h"
#include "client_cli/transfer/paths.h"

namespace gfs::s3 {

Result<std::uint64_t> Call::number(std::string_view name, std::uint64_t otherwise) const {
  if (parameter(name).empty()) return otherwise;
  if (const std::optional<std::uint64_t> given = parse_number(parameter(name))) return *given;
  return reject(kInvalidArgument, "{} must be a number that is not negative", name);
}

std::string Call::path_of(std::string_view bucket, std::string_view key) const {
  return transfer::join(transfer::join(root, bucket), without_slash(key));
}

Task<Object> Call::require_bucket(std::string bucket) {
  Object found = co_await objects.look(path_of(bucket));
  if (found.kind != Object::Kind::directory) co_await reject(kNoSuchBucket, "there is no bucket {}", bucket);
  co_return found;
}

Task<Object> Call::require_subject() {
  return target.key.empty() ? require_bucket(target.bucket) : require_object(target.bucket, target.key);
}

Task<Object> Call::find_object(std::string bucket, std::string key, client::Objects::Use use) {
  if (!check_key(key)) co_return Object();
  Object found = co_await objects.look(path_of(bucket, key), use);
  const bool is_object = key.ends_with('/') ? found.kind == Object::Kind::directory && !found.description.empty()
                                            : found.kind == Object::Kind::file;
  co_return is_object ? std::move(found) : Object();
}

Task<Object> Call::require_object(std::string bucket, std::string key, client::Objects::Use use) {
  Object found = co_await find_object(bucket, std::move(key), use);
  if (found.kind != Object::Kind::missing) co_return found;
  (void)co_await require_bucket(std::move(bucket));
  co_return reject(kNoSuchKey, "there is no object with this key");
}

Task<HttpResponse> repeat_after_races(Call& call, Handler handler) {
  for (int round = 1;; ++round) {
    Result<HttpResponse> response = co_await handler(call).outcome();
    const Code code = response ? Code::ok : response.error().code;
    const bool raced = code == Code::conflict || code == Code::not_found || code == Code::not_kept;
    if (!raced || round == kRacesMax) co_return std::move(response);
  }
}

}  // namespace gfs::s3
