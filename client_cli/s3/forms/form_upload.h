// FormUpload: an upload from an HTML form (POST with a signed policy). It is turned into the equivalent PUT, so that both
// follow the same rules. One thread.
#pragma once

#include "client_cli/s3/gateway.h"
#include "client_cli/s3/protocol/signature.h"

namespace gfs::s3 {

bool is_form_upload(const HttpRequest& request, const Target& target);

class FormUpload {
 public:
  // Reads the fields, and checks their signature and their policy. Then it changes `request` and `target` into a PUT of
  // the file, whose body fails unless the file is whole and has a size that the policy allows.
  static Task<FormUpload> open(const Settings& settings, HttpRequest& request, Target& target, WallMs now);

  const Signer& signer() const { return signer_; }
  // Returns what the form asks for, in place of the response to the successful PUT.
  HttpResponse respond(HttpResponse stored) const;

 private:
  Signer signer_;
  std::string bucket_, key_, location_;
  std::string redirect_, status_;
};

}  // namespace gfs::s3
