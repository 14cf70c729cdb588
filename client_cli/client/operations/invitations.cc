#include "client_cli/client/operations/invitations.h"

#include <algorithm>
#include <cctype>

#include "bus/machines.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "bus/security/key_request.h"
#include "bus/zmq/zmq_bus.h"

namespace gfs::client {

Result<> check_machine_name(const std::string& name) {
  constexpr std::size_t kLongest = bus::kServerNameMax - bus::kMasterKeySuffix.size();
  const auto allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-'; };
  if (name.empty() || name.size() > kLongest || std::isalpha(static_cast<unsigned char>(name[0])) == 0 ||
      !std::ranges::all_of(name, allowed))
    return fail(Code::invalid_argument,
                "a machine's name starts with a letter, and has at most {} letters, digits, '.', '_' and '-'",
                kLongest);
  if (name == "all" || name.ends_with(bus::kMasterKeySuffix))
    return fail(Code::invalid_argument, "the name 'all' and names that end in {} are reserved", bus::kMasterKeySuffix);
  return {};
}

Task<bus::Token> invite(Admin& admin, Invitation invitation, bus::Secret secret) {
  bus::InviteKey ask{bus::KeyPair::from(secret).key, std::move(invitation.name), invitation.role,
                     static_cast<std::uint64_t>(std::max<std::int64_t>(to_ms(invitation.time), 0)), invitation.path};
  bus::InviteKey::Reply reply = co_await admin.invite_key(std::move(ask));
  if (reply.masters.empty())
    co_await fail(Code::unavailable, "no master knows yet where others reach it: start it with --advertise");
  bus::Token token{secret, reply.cluster, {}};
  for (bus::MasterKey& one : reply.masters) token.masters.push_back({std::move(one.address), one.key});
  co_return token;
}

Task<bus::MachineToken> invite_machine(Admin& admin, MachineInvitation invitation) {
  co_await check_machine_name(invitation.name);
  bus::MachineToken token{invitation.name, {}, {}};
  if (invitation.master) {
    Invitation master{invitation.name + std::string(bus::kMasterKeySuffix), bus::kMaster, invitation.time};
    token.master = co_await invite(admin, std::move(master), bus::Secret::random());
  }
  Invitation server{invitation.name, bus::kChunkserver, invitation.time};
  token.chunkserver = co_await invite(admin, std::move(server), bus::Secret::random());
  co_return token;
}

Result<> register_key_pair(const bus::Token& token, const bus::KeyPair& pair, bus::Role role) {
  EventLoop loop;
  Random random(Random::seed_from_machine());
  bus::Keyring guest(bus::guest_key(token));
  bus::ZmqBus guest_bus(loop, random);
  guest_bus.use_keys(guest);
  Result<bus::KeyFile> joined = loop.run(bus::request_key(loop, random, guest_bus, guest, token, pair, role));
  return joined ? Result<>() : fail(std::move(joined));
}

}  // namespace gfs::client
