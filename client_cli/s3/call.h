// Call: one authenticated request, with everything that its handler needs.
#pragma once

#include "client_cli/s3/data/buffers.h"
#include "client_cli/s3/gateway.h"
#include "client_cli/s3/protocol/errors.h"
#include "client_cli/s3/protocol/signature.h"

namespace gfs::s3 {

using client::Object;

// What the requests of a gateway share.
struct Shared {
  Executor& executor;
  Random& random;
  const Settings settings;
  Buffers buffers;
  bus::ReportGateway counters;
  TaskGroup slow_calls;  // continue after their response has begun
};

struct Call {
  std::string_view header(std::string_view name) const { return field(http.headers, name); }
  std::string parameter(std::string_view name) const { return std::string(field(target.query, name)); }
  Result<std::uint64_t> number(std::string_view name, std::uint64_t otherwise) const;
  std::string path_of(std::string_view bucket, std::string_view key = {}) const;
  std::string bucket_path() const { return path_of(target.bucket); }
  std::string object_path() const { return path_of(target.bucket, target.key); }

  Task<Object> require_bucket(std::string bucket);
  // The call's object, or its bucket if it has no key.
  Task<Object> require_subject();
  // The kind is `missing` for anything that is not an object.
  Task<Object> find_object(std::string bucket, std::string key, client::Objects::Use use = {});
  Task<Object> require_object(std::string bucket, std::string key, client::Objects::Use use = {});

  Shared& shared;
  HttpRequest http;
  Target target;
  Signer signer;
  std::shared_ptr<client::Filesystem> filesystem;
  client::Objects objects{*filesystem};
  std::string root = shared.settings.root;
  bool has_public_acl = false;  // known only in requests that concern an ACL
};

// How often a request starts again because others have changed its object.
inline constexpr int kRacesMax = 16;

using Handler = Task<HttpResponse> (*)(Call&);
// Runs the handler again if the file that it reads was changed or deleted meanwhile.
Task<HttpResponse> repeat_after_races(Call& call, Handler handler);

}  // namespace gfs::s3
