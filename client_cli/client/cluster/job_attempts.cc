#include "client_cli/client/cluster/job_attempts.h"

#include <cstdlib>

#include "base/mutant.h"

namespace gfs::client {
namespace {

constexpr std::size_t kRepeatedJobsMax = 16384;

}  // namespace

JobAttempts::JobAttempts() {
  const char* job = std::getenv("GFS_JOB");
  const char* since = std::getenv("GFS_JOB_SINCE");
  const std::optional<ClientId> id = ClientId::parse(job == nullptr ? "" : job);
  if (!id) return;
  begin(*id);
  if (since != nullptr) note(*id, std::strtoll(since, nullptr, 10));
}

void JobAttempts::note(ClientId job, std::int64_t since_ms) {
  if (since_ms <= 0 || !since_.emplace(job, since_ms).second) return;
  order_.push_back(job);
  if (order_.size() <= kRepeatedJobsMax) return;
  since_.erase(order_.front());
  order_.pop_front();
}

std::optional<std::int64_t> JobAttempts::since_ms(ClientId job) const {
  const auto found = since_.find(job);
  if (found == since_.end() || MUTANT("repeated_job_is_undated")) return std::nullopt;
  return found->second;
}

}  // namespace gfs::client
