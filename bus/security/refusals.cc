#include "bus/security/refusals.h"

#include "bus/dial_errors.h"
#include "bus/security/keyring.h"

namespace gfs::bus {

namespace {

constexpr std::size_t kFailingMax = 1000;
constexpr Duration kRefusedFor = 2s;
constexpr Duration kForgottenAfter = 10s;  // a caller may try other addresses in between

}  // namespace

LinkLoss Refusals::judge(const Address& address, LinkLoss loss, const Keyring* keys, Instant now) {
  if (!loss.never_connected) return loss;
  const bool refused = loss.cause == Cause::key_refused, closed = loss.cause == Cause::handshake_closed;
  const bool takes_none = keys != nullptr && loss.cause == Cause::other_keys;
  // Over a long link, a wrong key cannot be told from a peer that ran out of time.
  if (keys != nullptr && (closed || loss.cause == Cause::handshake_slow)) keys->note_stranger(address);
  if ((!refused && !closed && !takes_none) || (keys != nullptr && !takes_none && keys->is_other_node(address))) {
    failing_.erase(address);
    return loss;
  }
  if (failing_.size() >= kFailingMax) failing_.clear();
  Failing& failing = failing_.try_emplace(address, Failing{now, now}).first->second;
  if (now > failing.last + kForgottenAfter) failing.first = now;
  failing.last = now;
  if (now < failing.first + kRefusedFor) {
    if (takes_none) loss = {true, "it does not use keys yet"};
  } else if (refused) {
    loss.cause = Cause::key_revoked;
    loss.reason = fmt::format("{}: this key was revoked or has expired", kNotLetIn);
  } else if (closed) {
    loss.cause = keys != nullptr ? Cause::other_keys : Cause::key_required;
    loss.reason = fmt::format(
        "{}: {}", kNotLetIn,
        keys != nullptr ? "it has a different key than this key file expects; it is of another cluster, or was replaced"
                        : "the cluster there requires a key, or another program answers");
  }
  return loss;
}

}  // namespace gfs::bus
