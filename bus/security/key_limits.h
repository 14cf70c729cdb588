// KeyLimits: what the key of a client may ask of a node. A key may be limited to a directory, which paths and tickets
// prove, and no key may take more than its share of the node's request capacity.
//
// Owned by Endpoint.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "bus/handler.h"
#include "bus/messages/places.h"

namespace gfs::bus {

class KeyLimits {
 public:
  // Decides whether a key that is limited to a directory may use these places.
  using ScopeCheck = std::function<Result<>(const Caller& caller, const Places& places)>;

  KeyLimits(std::size_t requests_max, std::uint64_t bytes_max) : requests_max_(requests_max), bytes_max_(bytes_max) {}

  // Without a check, such a key may only send requests that concern no place.
  void set_scope_check(ScopeCheck check) { scope_check_ = std::move(check); }
  // For a request of such a key. `places`: nothing if its message does not declare any. not_allowed.
  Result<> check_scope(std::string_view kind, const std::optional<Places>& places, const Caller& caller) const;

  // Counts one running request of a key while it exists.
  struct Share;
  // overloaded: the key has used up its share.
  Result<std::shared_ptr<Share>> take_share(const Identity& sender, std::uint64_t bytes);

 private:
  // The running requests of one key. Each is an owner of this object.
  struct Busy {
    std::uint64_t bytes = 0;
  };

  const std::size_t requests_max_;
  const std::uint64_t bytes_max_;
  ScopeCheck scope_check_;
  std::map<PublicKey, std::shared_ptr<Busy>> busy_;
};

}  // namespace gfs::bus
