#include "client_cli/client/transfer/size_limits.h"

#include "client_cli/client/filesystem_parts.h"

namespace gfs::transfer {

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
  if (fits || fits.error().code == Code::unknown_kind) co_return "";
  if (fits.error().code == Code::refused)
    co_return fits.error().message.substr(fits.error().message.starts_with(file.path + ": ") ? file.path.size() + 2
                                                                                             : 0);
  co_return fail(std::move(fits));
}

}  // namespace gfs::transfer
