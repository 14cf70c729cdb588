#include "client_cli/transfer/bring_back.h"

#include "client_cli/client/filesystem_parts.h"

namespace gfs::transfer {

Task<FilePolicy> FilePolicy::of(Filesystem& filesystem, std::string path) {
  FilePolicy own;
  own.replicas_ = (co_await filesystem.stat_at_master(path)).replicas;
  const bus::GetPolicy::Reply policy = co_await filesystem.policy(path);
  if (policy.keep_from == path) own.retention_ = {path, policy.keep_ms, policy.keep_bytes};
  co_return own;
}

Task<> FilePolicy::apply(Filesystem& filesystem, std::string path) const {
  if (std::optional<bus::SetRetention> ask = retention_) {
    ask->path = path;
    (void)co_await filesystem.set_retention(*ask);
  }
  if ((co_await filesystem.stat_at_master(path)).replicas < replicas_)
    (void)co_await filesystem.set_replicas(path, replicas_);
}

Task<std::string> SizeLimits::holder_of(std::string directory) {
  constexpr std::size_t kRemembered = 1024;
  if (const auto known = holders_.find(directory); known != holders_.end()) co_return known->second;
  const bus::GetPolicy::Reply policy = co_await filesystem_.policy(directory);
  if (holders_.size() >= kRemembered) holders_.clear();
  co_return holders_[directory] = policy.expire_bytes > 0 ? policy.expire_from : "";
}

Task<std::string> SizeLimits::objection(bus::CheckFit file) {
  client::Context& context = filesystem_.parts().context;
  Result<bus::Done> fits =
      co_await context.master.ask(file, file.path, context.deadline(), client::MasterClient::AnswerFrom::master)
          .outcome();
  if (fits) co_return "";
  if (fits.error().code == Code::refused && !fits.error().why.empty()) co_return fits.error().why.back().reason;
  co_return fail(std::move(fits));
}

}  // namespace gfs::transfer
