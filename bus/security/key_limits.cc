#include "bus/security/key_limits.h"

namespace gfs::bus {

namespace {

constexpr std::size_t kBusyMax = 4096;

}  // namespace

struct KeyLimits::Share {
  Share(std::shared_ptr<Busy> busy, std::uint64_t size) : of(std::move(busy)), bytes(size) { of->bytes += bytes; }
  Share(const Share&) = delete;
  Share& operator=(const Share&) = delete;
  ~Share() { of->bytes -= bytes; }

  std::shared_ptr<Busy> of;
  std::uint64_t bytes = 0;
};

Result<> KeyLimits::check_scope(std::string_view kind, const std::optional<Places>& places,
                                const Caller& caller) const {
  const bool anywhere = places && places->along.empty() && places->at.empty() && places->below.empty() &&
                        places->inodes.empty() && places->pack.value == 0 && !places->part && !places->snapshot;
  if (anywhere) return {};
  if (!places || !scope_check_) {
    return with_advice(kOutsideScopeAdvice,
                       fail(Code::not_allowed, "the key of {} is only for {}, and {} is not limited to that directory",
                            caller.sender->name, caller.sender->path, kind));
  }
  return scope_check_(caller, *places);
}

Result<std::shared_ptr<KeyLimits::Share>> KeyLimits::take_share(const Identity& sender, std::uint64_t bytes) {
  if (busy_.size() >= kBusyMax) std::erase_if(busy_, [](const auto& one) { return one.second.use_count() == 1; });
  std::shared_ptr<Busy>& busy = busy_[sender.key];
  if (!busy) busy = std::make_shared<Busy>();
  const auto running = static_cast<std::size_t>(busy.use_count()) - 1;
  if (running >= requests_max_ || busy->bytes + bytes > bytes_max_) {
    return fail(Code::overloaded, "{} requests of {} with {} bytes are already being served", running, sender.name,
                busy->bytes);
  }
  return std::make_shared<Share>(busy, bytes);
}

}  // namespace gfs::bus
