// Page: answers the requests of the page for files (docs/design/s3.md). It authenticates a request, runs its handler,
// and turns errors into responses.
//
// It uses no cookies, so a browser never adds a credential to the request of another origin. One thread. It must
// outlive its tasks and their responses.
#pragma once

#include "client_cli/s3/page/problems.h"
#include "client_cli/s3/page/sign_in_limit.h"
#include "client_cli/s3/page/visit.h"

namespace gfs::s3::page {

class Page {
 public:
  explicit Page(Shared& shared) : shared_(shared) {}

  // Never fails.
  Task<HttpResponse> handle(HttpRequest request);

 private:
  Task<HttpResponse> dispatch(HttpRequest request);
  Task<HttpResponse> sign_in(HttpRequest request);
  Result<client::AccessKeys> keys();

  Shared& shared_;
  SignInLimit limit_;
  std::optional<client::AccessKeys> own_keys_;  // without a secret file, sessions and links end with the process
};

}  // namespace gfs::s3::page
