// The procedures of docs/operations/security.md, and the recovery of a lost admin key.
#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/site/inspections.h"
#include "tests/sim/site/procedures/catalog.h"

namespace gfs::sim {

namespace {

using client::Filesystem;

// Returns any valid account except that of the first admin key, which the operator uses.
Task<Account*> any_user(Operator& op) {
  if (op.users.valid_accounts().size() < 3) co_await op.add_user();
  const std::vector<Account*> accounts = op.users.valid_accounts();
  co_return accounts[op.random.between(1, accounts.size() - 1)];
}

Task<> revoke(Operator& op, std::string name) {
  co_await op.command("key revoke " + name, [&name](Filesystem& filesystem) -> Task<> {
    auto revoked = co_await filesystem.revoke_keys(name).outcome();
    if (!revoked && revoked.error().code != Code::not_found) (void)co_await std::move(revoked);
  });
}

Task<> invite_user(Operator& op) { return op.add_user(); }

Task<> renew_user_key(Operator& op) {
  Account& account = *co_await any_user(op);
  const bus::KeyPair next = key_pair(op.random);
  co_await op.command_with(account.file, "key renew " + account.name,
                           [&next](Filesystem& filesystem) { return filesystem.renew_key(next.key); });
  account.file.pair = next;
}

Task<> revoke_user_key(Operator& op) {
  Account& account = *co_await any_user(op);
  account.valid = false;
  co_await revoke(op, account.name);
  // A revocation takes effect within two seconds on every master that has caught up.
  co_await check_whole(op);
  co_await op.pause(2s, 2);
  co_await check_revoked(op, account);
}

Task<> rotate_server_key(Operator& op) {
  Daemon& server = op.any_member(bus::kChunkserver);
  Invitation invitation{server.name(), bus::kChunkserver};
  bus::Token token = co_await op.create_token(std::move(invitation));
  co_await server.stop();
  server.keys = {};
  server.token = std::move(token);
  server.masters.clear();
  server.start();
  co_await op.wait_for_server(server);
}

// Any master will do, whether or not it becomes the leader.
Task<> create_new_admin(Operator& op) {
  Daemon& master = op.any_member(bus::kMaster);
  co_await master.stop();
  co_await op.pause(2s, 20);
  master.start({.new_admin = true});
  co_await op.wait_until("the master starts", [&master] { return master.up(); });
  const bus::KeyFile key = *master.keys.admin;
  const Operator::Command list = [](Filesystem& filesystem) -> Task<> { (void)co_await filesystem.keys(); };
  const Result<> listed = co_await op.command_with(key, "key ls", list).outcome();
  if (!listed) co_return op.site.found("keys", "with the key of --new-admin, " + listed.error().message);
  master.keys.admin.reset();
  co_await revoke(op, key.pair.key.text());
  co_await op.pause(2s, 6);
  Account revoked{"the new admin", kFilesDirectory, key};
  co_await check_revoked(op, std::move(revoked));
}

// A mistake: a second machine is set up with a token for the name of a running daemon.
Task<> reuse_running_name(Operator& op) {
  const bus::Role role = op.random.chance(0.7) ? bus::kChunkserver : bus::kMaster;
  const Daemon& running = op.any_member(role);
  const bus::KeyFile own = *running.keys.own;
  std::vector<bus::KeyInfo> keys;
  const Operator::Command list = [&keys](Filesystem& filesystem) -> Task<> {
    keys = (co_await filesystem.keys()).keys;
  };
  co_await op.command("key ls", list);
  const auto find_own = [&] { return std::ranges::find(keys, own.pair.key, &bus::KeyInfo::key); };
  if (find_own() == keys.end()) co_await fail(Code::not_found, "`key ls` does not show the key of {}", running.name());
  Invitation invitation{find_own()->name, role};
  const bus::Token token = co_await op.create_token(std::move(invitation));
  (void)co_await redeem(op.site.network(), op.site.world(), op.random, kProbeHost, token, key_pair(op.random), role)
      .outcome();
  co_await op.command("key ls", list);
  if (find_own() == keys.end() || find_own()->until_ms != 0)
    op.site.found("keys", fmt::format("a join under the name of the running {} ends its key", running.name()));
}

}  // namespace

std::vector<Procedure> key_procedures() {
  return {{"add_user", invite_user, true},
          {"renew_key", renew_user_key, true, true},
          {"revoke_key", revoke_user_key, false, true},
          {"rotate_server_key", rotate_server_key, false, true},
          {"new_admin", create_new_admin, false, true},
          {"duplicate_name", reuse_running_name, false, true}};
}

}  // namespace gfs::sim
