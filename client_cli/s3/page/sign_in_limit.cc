#include "client_cli/s3/page/sign_in_limit.h"

namespace gfs::s3::page {

namespace {

constexpr std::size_t kCountedMax = 1024;

}  // namespace

bool SignInLimit::allows(const std::string& who, Instant now) {
  std::erase_if(failures_, [now](const auto& one) { return now - one.second.first >= kPeriod; });
  const auto found = failures_.find(who);
  return found != failures_.end() ? found->second.count < kFailuresMax : failures_.size() < kCountedMax;
}

void SignInLimit::note_failure(const std::string& who, Instant now) {
  ++failures_.try_emplace(who, Failures{now}).first->second.count;
}

}  // namespace gfs::s3::page
