// The keys of the S3 gateway: `s3 key add` creates an access key, and `s3 public` the key of a public bucket.
#include <set>

#include "base/home.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/client/inode_xattrs.h"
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

Result<std::string> s3_root(Session& session, const Arguments& arguments) {
  return session.path(arguments.value("root", std::string(client::kDefaultS3Root)));
}

std::string bucket_in(const std::string& root, const std::string& bucket) {
  return root + (root == "/" ? "" : "/") + bucket;
}

Result<std::string> secret_file(const Arguments& arguments) {
  std::string path = arguments.value("secret", client::AccessKeys::default_path());
  if (Result<> expanded = expand_home(path); !expanded) return fail(std::move(expanded));
  if (path.empty()) return fail(Code::invalid_argument, "HOME is not set: name the secret file with --secret");
  return path;
}

Result<> register_pair(Session& session, const client::Invitation& invitation, const std::string& root,
                       const bus::KeyPair& pair) {
  Result<bus::Token> token =
      session.run<bus::Token>([&](Filesystem& filesystem) { return invite_access_key(filesystem, invitation, root); });
  if (!token) return fail(std::move(token));
  return client::register_key_pair(*token, pair, invitation.role);
}

Result<> register_access_key(Session& session, const Arguments& arguments, const bus::KeyPair& pair) {
  Result<std::string> root = s3_root(session, arguments);
  if (!root) return fail(std::move(root));
  const std::string path = arguments.has("bucket") ? bucket_in(*root, arguments.value("bucket")) : *root;
  return register_pair(session, {arguments[0], arguments.has("read-only") ? bus::kReader : bus::kClient, 1min, path},
                       *root, pair);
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
  Result<std::string> path = secret_file(arguments);
  if (!path) return fail(std::move(path));
  // This fails if the cluster has keys and none was given.
  auto status = session.run<bus::ClusterStatus::Reply>([](Filesystem& filesystem) { return filesystem.status(); });
  if (!status) return fail(std::move(status));
  const bool has_keys = !session.key_path().empty();
  if (!has_keys && (arguments.has("bucket") || arguments.has("read-only")))
    return fail(Code::refused, "a cluster without keys cannot enforce --bucket or --read-only");
  Result<client::AccessKeys> keys = client::AccessKeys::load_or_create(*path);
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
  out.note(fmt::format("every gateway needs a copy of {}", *path));
  return kOk;
}

// In a cluster with keys, this is also the check that the caller is an admin.
Task<std::set<std::string>> public_keys_of(Filesystem& filesystem, std::string bucket) {
  std::set<std::string> names;
  for (const bus::KeyInfo& key : (co_await filesystem.keys()).keys) {
    if (key.path == bucket && key.name.starts_with(client::kPublicKeyPrefix)) names.insert(key.name);
  }
  co_return names;
}

// Makes `name` the bucket's only public key, or leaves it without one. A bucket that is gone can still lose its keys.
Task<> keep_only_public_key(Filesystem& filesystem, client::Object bucket, std::set<std::string> keys,
                            std::string name) {
  if (bucket.public_key != name) {
    const bus::FileInfo directory{.path = bucket.key, .inode = bucket.version.inode};
    const std::optional<std::string> value = name.empty() ? std::nullopt : std::optional(name);
    (void)co_await client::set_inode_xattr(filesystem, directory, std::string(bus::kPublicXattr), value);
  }
  for (const std::string& other : keys) {
    if (other != name) (void)co_await filesystem.revoke_keys(other);
  }
}

// Returns the name of the bucket's public key, and registers a new one unless the present one is valid.
Result<std::string> ensure_public_key(Session& session, const Arguments& arguments, const client::Object& bucket,
                                      const std::set<std::string>& registered) {
  Result<std::string> file = secret_file(arguments);
  if (!file) return file;
  Result<client::AccessKeys> keys = client::AccessKeys::load(*file);
  if (!keys && keys.error().code == Code::not_found)
    return fail(
        Code::invalid_argument,
        "the secret file {} does not exist; pass the gateways' file with --secret, or create one with `s3 key add`",
        *file);
  if (!keys) return fail(std::move(keys));
  const InodeId inode = bucket.version.inode;
  const bool has_keys = !session.key_path().empty();
  if (!keys->public_id(bucket.key, inode, bucket.public_key).empty() &&
      (!has_keys || registered.contains(bucket.public_key)))
    return bucket.public_key;
  std::string name = keys->new_public_name(bucket.key, inode);
  if (registered.contains(bucket.public_key))
    session.warn(fmt::format("this replaces the bucket's public key; every gateway needs the secret file {}", *file));
  if (!has_keys) return name;
  Result<> known = register_pair(session, {name, bus::kReader, 1min, bucket.key}, *s3_root(session, arguments),
                                 keys->key_pair(keys->public_id(bucket.key, inode, name)));
  if (!known) return fail(std::move(known));
  return name;
}

Result<int> switch_public(Session& session, const Arguments& arguments) {
  const std::string& name = arguments[0];
  const bool on = arguments[1] == "on";
  if (!on && arguments[1] != "off") return fail(Code::invalid_argument, "the second argument must be on or off");
  if (name.empty() || name.starts_with('.') || name.contains('/'))
    return fail(Code::invalid_argument, "BUCKET must be the name of a bucket, not a path");
  Result<std::string> root = s3_root(session, arguments);
  if (!root) return fail(std::move(root));
  const std::string path = bucket_in(*root, name);
  const auto look = [](Filesystem& filesystem, std::string at) -> Task<client::Object> {
    client::Objects objects(filesystem);
    co_return co_await objects.look(std::move(at));
  };
  auto bucket = session.run<client::Object>([&](Filesystem& filesystem) { return look(filesystem, path); });
  if (!bucket) return fail(std::move(bucket));
  Result<std::set<std::string>> keys;
  if (!session.key_path().empty())
    keys = session.run<std::set<std::string>>([&](Filesystem& filesystem) { return public_keys_of(filesystem, path); });
  if (!keys) return fail(std::move(keys));
  if (bucket->kind != client::Object::Kind::directory && (on || keys->empty()))
    return fail(Code::not_found, "there is no bucket {}", path);
  Result<std::string> key = on ? ensure_public_key(session, arguments, *bucket, *keys) : std::string();
  if (!key) return fail(std::move(key));
  Result<> done =
      session.run<void>([&](Filesystem& filesystem) { return keep_only_public_key(filesystem, *bucket, *keys, *key); });
  if (!done) return fail(std::move(done));
  if (!on && session.key_path().empty())
    session.warn("the cluster has no keys, and a gateway that was started without a secret file accepts every request");
  if (session.out().json()) session.out().object({{"path", path}, {"public", on}});
  session.out().hint(on ? fmt::format("Anyone who can reach a gateway can now read the objects in {}.", path)
                        : fmt::format("Reading {} now needs an access key.", path));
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
        "The key also signs in to the web page for files, which `gfs-s3 --page` serves.\n"
        "Example: s3 key add backup --bucket restic",
    .options = {{0, "bucket", "BUCKET", "restrict the key to this bucket"},
                {0, "read-only", "", "allow no changes"},
                {0, "secret", "FILE", "the secret file (default ~/.config/gfs/s3.secret)"},
                {0, "root", "DIR", "the root directory of the gateways (default /s3)"}},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = add_access_key,
    .takes = {Takes::text},
};

const Command kS3Public{
    .name = "s3 public",
    .group = "Keys and authentication",
    .usage = "BUCKET on|off [--root DIR] [--secret FILE]",
    .summary = "allow reading a bucket without an access key",
    .help =
        "With `on`, gateways serve the bucket's objects to unsigned GET and HEAD\n"
        "requests. Listing and writing still need an access key. This requires the role\n"
        "admin and the gateways' secret file. `key ls` shows each public bucket as a key\n"
        "named s3-public-...\n"
        "Example: s3 public pictures on",
    .options = {{0, "secret", "FILE", "the secret file (default ~/.config/gfs/s3.secret)"},
                {0, "root", "DIR", "the root directory of the gateways (default /s3)"}},
    .arguments_min = 2,
    .arguments_max = 2,
    .run = switch_public,
    .takes = {Takes::text},
    .keywords = {"", "on|off"},
};

}  // namespace gfs::cli
