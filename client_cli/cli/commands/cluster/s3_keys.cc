// s3 key add: creates an access key for the S3 gateway.
#include "base/home.h"
#include "bus/security/key_request.h"
#include "bus/zmq/zmq_bus.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/client/objects/access_keys.h"
#include "client_cli/client/objects/objects.h"
#include "client_cli/client/operations/invitations.h"

namespace gfs::cli {

namespace {

// The key is limited to its bucket, or else to the root.
Task<bus::Token> invite_access_key(Filesystem& filesystem, client::Invitation invitation, std::string root) {
  for (const bus::KeyInfo& key : (co_await filesystem.keys()).keys) {
    if (key.name == invitation.name && key.role != bus::kGuest)
      co_await fail(Code::already_exists,
                    "there is already a key named {0}; choose another name, or run `key revoke {0}`", key.name);
  }
  client::Objects objects(filesystem);
  // A snapshot cannot be marked, and needs no protection from expiry.
  Result<> prepared = co_await objects.prepare_root(std::move(root)).outcome();
  if (!prepared && prepared.error().code != Code::refused) co_await std::move(prepared);
  if (prepared) (void)co_await filesystem.make_directory(invitation.path, true);
  if (invitation.path == "/") invitation.path.clear();
  co_return co_await client::invite(filesystem, std::move(invitation), bus::Secret::random());
}

Result<> register_access_key(Session& session, const Arguments& arguments, const bus::KeyPair& pair) {
  Result<std::string> root = session.path(arguments.value("root", std::string(client::kDefaultS3Root)));
  if (!root) return fail(std::move(root));
  client::Invitation invitation{arguments[0], arguments.has("read-only") ? bus::kReader : bus::kClient, 1min, *root};
  if (arguments.has("bucket")) invitation.path += (*root == "/" ? "" : "/") + arguments.value("bucket");
  Result<bus::Token> token =
      session.run<bus::Token>([&](Filesystem& filesystem) { return invite_access_key(filesystem, invitation, *root); });
  if (!token) return fail(std::move(token));
  EventLoop loop;
  Random random(Random::seed_from_machine());
  bus::Keyring guest(bus::guest_key(*token));
  bus::ZmqBus guest_bus(loop, random);
  guest_bus.use_keys(guest);
  Result<bus::KeyFile> joined =
      loop.run(bus::request_key(loop, random, guest_bus, guest, *token, pair, invitation.role));
  return joined ? Result<>() : fail(std::move(joined));
}

// The rules for names apply only to a new bucket. The name of a snapshot, for example, can have capitals.
Result<> check_bucket_option(Session& session, const Arguments& arguments) {
  const std::string name = arguments.value("bucket");
  Result<> valid = arguments.has("bucket") ? client::check_bucket_name(name) : Result<>();
  if (valid || name.empty() || name.starts_with('.') || name.contains('/')) return valid;
  Result<std::string> path = session.path(arguments.value("root", std::string(client::kDefaultS3Root)) + "/" + name);
  if (path && session.run<bus::FileInfo>([&](Filesystem& filesystem) { return filesystem.stat_at_master(*path); }))
    return {};
  return valid;
}

Result<int> add_access_key(Session& session, const Arguments& arguments) {
  if (Result<> valid = check_bucket_option(session, arguments); !valid) return fail(std::move(valid));
  std::string path = arguments.value("secret", client::AccessKeys::default_path());
  if (Result<> expanded = expand_home(path); !expanded) return fail(std::move(expanded));
  if (path.empty()) return fail(Code::invalid_argument, "HOME is not set: name the secret file with --secret");
  // This fails if the cluster has keys and none was given.
  auto status = session.run<bus::ClusterStatus::Reply>([](Filesystem& filesystem) { return filesystem.status(); });
  if (!status) return fail(std::move(status));
  const bool has_keys = !session.key_path().empty();
  if (!has_keys && (arguments.has("bucket") || arguments.has("read-only")))
    return fail(Code::refused, "a cluster without keys cannot enforce --bucket or --read-only");
  Result<client::AccessKeys> keys = client::AccessKeys::load_or_create(path);
  if (!keys) return fail(std::move(keys));
  const std::string id = keys->new_id();
  if (!has_keys) session.warn("the cluster has no keys, so only a new secret file revokes this access key");
  if (Result<> known = has_keys ? register_access_key(session, arguments, keys->key_pair(id)) : Result<>(); !known)
    return fail(std::move(known));
  Output& out = session.out();
  if (out.json()) {
    out.object({{"name", arguments[0]}, {"access_key", id}, {"secret_key", keys->secret_key(id)}});
    return kOk;
  }
  out.line("AWS_ACCESS_KEY_ID=" + id);
  out.line("AWS_SECRET_ACCESS_KEY=" + keys->secret_key(id));
  out.note(fmt::format("every gateway needs a copy of {}", path));
  return kOk;
}

}  // namespace

const Command kS3KeyAdd{
    .name = "s3 key add",
    .group = "Keys and authentication",
    .usage = "NAME [--bucket BUCKET] [--read-only] ...",
    .summary = "create an access key for gfs-s3",
    .help =
        "Prints the access key and its secret. The cluster knows it as the key NAME, so\n"
        "`key ls` shows it and `key revoke` revokes it. The bucket and the secret file\n"
        "are created if they are missing. All gateways need the same secret file.\n"
        "Example: s3 key add backup --bucket restic",
    .options = {{0, "bucket", "BUCKET", "restrict the key to this bucket"},
                {0, "read-only", "", "allow no changes"},
                {0, "secret", "FILE", "the secret file (default ~/.config/gfs/s3.secret)"},
                {0, "root", "DIR", "the root directory of the gateways (default /s3)"}},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = add_access_key,
};

}  // namespace gfs::cli
