// SignInLimit: bounds the failed attempts to sign in. Each client address has its own count for each access key, so
// behind a proxy one user's mistakes do not lock out another key. Pure.
#pragma once

#include <map>
#include <string>

#include "base/time.h"

namespace gfs::s3::page {

class SignInLimit {
 public:
  static constexpr int kFailuresMax = 10;
  static constexpr Duration kPeriod = 1min;

  bool allows(const std::string& who, Instant now);
  void note_failure(const std::string& who, Instant now);

 private:
  struct Failures {
    Instant first{};
    int count = 0;
  };

  std::map<std::string, Failures> failures_;
};

}  // namespace gfs::s3::page
