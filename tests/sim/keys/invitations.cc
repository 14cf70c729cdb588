#include "tests/sim/keys/invitations.h"

#include "bus/security/key_request.h"
#include "tests/sim/keys/node_keys.h"

namespace gfs::sim {

Task<bus::Token> invite(client::Admin& admin, Random& random, Invitation invitation) {
  bus::Token token;
  token.secret = key_pair(random).secret;
  bus::InviteKey ask{bus::KeyPair::from(token.secret).key, std::move(invitation.name), invitation.role,
                     static_cast<std::uint64_t>(to_ms(1h)), std::move(invitation.path)};
  const bus::InviteKey::Reply invited = co_await admin.invite_key(std::move(ask));
  token.cluster = invited.cluster;
  for (const bus::MasterKey& master : invited.masters) token.masters.push_back({master.address, master.key});
  co_return token;
}

Task<bus::KeyFile> redeem(bus::SimNetwork& network, Executor& executor, Random& random, std::string host,
                          bus::Token token, bus::KeyPair pair, bus::Roles fits) {
  bus::Keyring guest(bus::guest_key(token));
  bus::SimBus bus(network, executor, std::move(host));
  bus.use_keys(guest);
  Result<bus::KeyFile> file = co_await bus::request_key(executor, random, bus, guest, token, pair, fits).outcome();
  co_await executor.sleep(Duration::zero());  // the bus must not be destroyed while it delivers the reply
  co_return co_await std::move(file);
}

}  // namespace gfs::sim
