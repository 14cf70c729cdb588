// The commands that manage authentication: key init, require, invite, ls, revoke and renew, and join.
#include <algorithm>
#include <filesystem>
#include <tuple>

#include "base/units.h"
#include "bus/security/key_file.h"
#include "bus/security/roles.h"
#include "bus/zmq/keys/join_cluster.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/client/operations/invitations.h"

namespace gfs::cli {

namespace {

std::string role_text(const bus::KeyInfo& key) {
  if (key.role != bus::kGuest) return std::string(bus::name_of(static_cast<bus::Role>(key.role)));
  return fmt::format("invited ({})", bus::name_of(static_cast<bus::Role>(key.grants)));
}

Result<int> init(Session& session, const Arguments&) {
  Result<bus::BeginKeys::Reply> begun =
      session.run<bus::BeginKeys::Reply>([](Filesystem& filesystem) { return filesystem.begin_keys(); });
  if (!begun) return fail(std::move(begun));
  Output& out = session.out();
  if (out.json()) {
    out.object({{"admin_key", begun->path}, {"master", begun->master}});
    return kOk;
  }
  out.line(begun->path);
  out.note(fmt::format("this is the first key for people, on the machine of the master at {}", begun->master));
  out.note("connections without a key are accepted until you run: gfs-cli --key FILE key require");
  return kOk;
}

Result<int> require(Session& session, const Arguments&) {
  Result<bus::RequireKeys::Reply> done =
      session.run<bus::RequireKeys::Reply>([](Filesystem& filesystem) { return filesystem.require_keys(); });
  if (!done) return fail(std::move(done));
  Json without = Json::array();
  for (ServerId server : done->without) {
    without.push_back(server.text());
    session.warn(
        fmt::format("server {} was away, and needs an invitation to return: key invite --role chunkserver", server));
  }
  if (session.out().json()) session.out().object({{"without_key", std::move(without)}});
  return kOk;
}

Result<int> invite(Session& session, const Arguments& arguments) {
  Result<bus::Role> role = bus::role_named(arguments.value("role", "client"));
  if (!role) return fail(std::move(role));
  const bool shown = *role == bus::kMetrics;  // a reusable bearer token for HTTP
  Result<Duration> time = shown && !arguments.has("for") ? Duration() : parse_duration(arguments.value("for", "1h"));
  if (!time) return fail(std::move(time));
  const bus::Secret secret = bus::Secret::random();
  const bus::KeyPair pair = bus::KeyPair::from(secret);
  const std::string name =
      arguments.value("name", fmt::format("{}-{}", bus::name_of(*role), pair.key.text().substr(0, 6)));
  Result<std::string> path = arguments.has("path") ? session.path(arguments.value("path")) : std::string();
  if (!path) return fail(std::move(path));
  const client::Invitation invitation{name, *role, *time, *path};
  Result<bus::Token> invited =
      session.run<bus::Token>([&](Filesystem& filesystem) { return client::invite(filesystem, invitation, secret); });
  if (!invited) return fail(std::move(invited));
  const bus::Token& token = *invited;
  Output& out = session.out();
  if (out.json()) {
    out.object({{"name", name}, {"role", bus::name_of(*role)}, {"token", token.text()}});
  } else {
    out.line(token.text());
    if (shown) {
      out.note(fmt::format("the bearer's token for /metrics and /status of every node, {}",
                           *time == Duration() ? "until key revoke" : "for " + format_duration(*time)));
      return kOk;
    }
    out.note(fmt::format("good for {}, once: {}", format_duration(*time),
                         *role == bus::kChunkserver
                             ? "sudo gfs-cli setup join TOKEN, or gfs-chunkserver --data DIR --listen ADDR --join TOKEN"
                         : *role == bus::kMaster ? "gfs-master --data DIR --listen ADDR --join TOKEN"
                                                 : "gfs-cli join TOKEN"));
    const auto keys = session.run<bus::ListKeys::Reply>([](Filesystem& filesystem) { return filesystem.keys(); });
    const auto is_replaced = [&](const bus::KeyInfo& one) { return one.name == name && one.role != bus::kGuest; };
    if (keys && std::ranges::any_of(keys->keys, is_replaced))
      out.note(
          fmt::format("the new key will replace the present key of {}; a second computer needs its own name", name));
  }
  return kOk;
}

Result<int> ls(Session& session, const Arguments&) {
  Output& out = session.out();
  Result<bus::ListKeys::Reply> keys =
      session.run<bus::ListKeys::Reply>([](Filesystem& filesystem) { return filesystem.keys(); });
  if (!keys) return fail(std::move(keys));
  Table table({"NAME", "ROLE", "KEY", "UNTIL", "NODE", "PATH"});
  std::erase_if(keys->keys, [](const bus::KeyInfo& one) { return one.role == bus::kGuest && !one.node.empty(); });
  std::ranges::sort(keys->keys, {}, [](const bus::KeyInfo& one) { return std::tie(one.name, one.key); });
  for (const bus::KeyInfo& one : keys->keys) {
    const std::int64_t left = one.until_ms == 0 ? -1 : std::max<std::int64_t>(one.until_ms - keys->now_ms, 0);
    if (out.json()) {
      out.object({{"name", one.name},
                  {"role", bus::name_of(static_cast<bus::Role>(one.role == bus::kGuest ? one.grants : one.role))},
                  {"invited", one.role == bus::kGuest},
                  {"key", one.key.text()},
                  {"left_ms", left},
                  {"node", one.node},
                  {"path", one.path}});
      continue;
    }
    std::string until = std::to_string(left);
    if (out.to_terminal()) until = left < 0 ? "" : "in " + format_duration(std::chrono::milliseconds(left));
    table.add({one.name, role_text(one), one.key.text(), until, one.role == bus::kGuest ? "" : one.node, one.path});
  }
  table.print(out);
  return kOk;
}

Result<int> revoke(Session& session, const Arguments& arguments) {
  auto work = [name = arguments[0]](Filesystem& filesystem) { return filesystem.revoke_keys(name); };
  Result<bus::RevokeKeys::Reply> done = session.run<bus::RevokeKeys::Reply>(work);
  if (!done) return fail(std::move(done));
  if (session.out().json()) session.out().object({{"name", arguments[0]}, {"revoked", done->revoked}});
  session.out().hint(fmt::format("Revoked {} {}. Every node that is up rejects {} within two seconds.", done->revoked,
                                 done->revoked == 1 ? "key" : "keys", done->revoked == 1 ? "it" : "them"));
  return kOk;
}

Result<int> renew(Session& session, const Arguments&) {
  Result<> connected = session.connect();
  if (!connected) return fail(std::move(connected));
  const std::string path = session.key_path();
  if (path.empty()) return fail(Code::invalid_argument, "no key is used here: name its file with --key");
  Result<bus::KeyFile> file = bus::KeyFile::load(path);
  if (!file) return fail(std::move(file));
  // Save the new key first, so that a crash cannot lose it after the master has registered it.
  const std::string next = path + ".next";
  Result<bus::KeyFile> left = bus::KeyFile::load(next);
  file->pair = left ? left->pair : bus::KeyPair::random();
  Result<> saved = file->save(next);
  if (!saved) return fail(std::move(saved));
  Result<> done =
      session.run<void>([key = file->pair.key](Filesystem& filesystem) { return filesystem.renew_key(key); });
  if (!done) return fail(std::move(done));
  saved = file->save(path);
  if (!saved) return fail(std::move(saved));
  std::error_code ignored;
  std::filesystem::remove(next, ignored);
  session.out().note(
      "the old key stays valid for ten more minutes; restart the mounts and services that use it before then");
  return kOk;
}

Result<int> join(Session& session, const Arguments& arguments) {
  // The shell splits a token that was wrapped.
  Result<bus::Token> token = bus::token_for(bus::kClient, fmt::format("{}", fmt::join(arguments.rest(), "")));
  if (!token) return fail(std::move(token));
  const std::string path = session.options().key.empty() ? Session::own_key_path() : session.options().key;
  if (path.empty()) return fail(Code::invalid_argument, "HOME is not set: name the file with --key");
  std::error_code unknown;
  if (std::filesystem::exists(path, unknown) && !arguments.has("force"))
    return fail(Code::already_exists, "there is a key at {}", path);
  constexpr bus::Roles kPeople = bus::kAnyClient | bus::kMetrics | bus::kShadow;
  Result<bus::KeyFile> file = bus::join_cluster(*token, path, kPeople);
  if (!file) return fail(std::move(file));
  Output& out = session.out();
  if (out.json()) out.object({{"name", file->name}, {"role", file->role}, {"key", path}});
  if (!out.json())
    out.note(fmt::format("joined the cluster {} as {}, with the role {}; the key is in {}", file->cluster, file->name,
                         file->role, path));
  return kOk;
}

}  // namespace

const Command kKeyInit{
    .name = "key init",
    .group = "Keys and authentication",
    .usage = "",
    .summary = "enable keys on a running cluster",
    .help =
        "Creates the first admin key and prints its location. Chunkservers and masters\n"
        "obtain their keys automatically. Connections without a key are still accepted\n"
        "until you run `key require`.\n"
        "Example: key init",
    .options = {},
    .run = init,
};

const Command kKeyRequire{
    .name = "key require",
    .group = "Keys and authentication",
    .usage = "",
    .summary = "reject connections without a key",
    .help =
        "Completes the migration that `key init` started. The command needs an admin key,\n"
        "and waits until every server that is up has its key. From then on, all\n"
        "connections must authenticate.\n"
        "Example: key require",
    .options = {},
    .run = require,
};

const Command kKeyInvite{
    .name = "key invite",
    .group = "Keys and authentication",
    .usage = "[--role ROLE] [--name NAME] [--for TIME] [--path DIR]",
    .summary = "create a token for a new machine or user",
    .help =
        "ROLE is master, shadow, chunkserver, client (the default), reader (read-only),\n"
        "admin or metrics. A token can be used once. Anyone who has it can obtain a key,\n"
        "so send it as you would send a password. With --path, a client or reader key can\n"
        "see and access only the contents of DIR.\n"
        "A metrics token is different: it is a reusable bearer token for HTTP.\n"
        "Until it is used or expires, a reader token also opens the web page.\n"
        "Example: key invite --role chunkserver --name pi3 --for 1h",
    .options = {{0, "role", "ROLE", "role of the new key (default client)"},
                {0, "name", "NAME", "name of the key: letters, digits and . _ -"},
                {0, "for", "TIME", "how long the token is valid (default 1h, at most 30d)"},
                {0, "path", "DIR", "restrict the key to this directory of the cluster"}},
    .run = invite,
};

const Command kKeyLs{
    .name = "key ls",
    .group = "Keys and authentication",
    .usage = "",
    .summary = "list the authorized keys",
    .help =
        "UNTIL shows when the key expires; in piped output it is the remaining time in\n"
        "milliseconds, or -1 for no expiry. NODE is the chunkserver or master that uses\n"
        "the key. PATH is the directory to which the key is restricted.\n"
        "Example: key ls",
    .options = {},
    .run = ls,
};

const Command kKeyRevoke{
    .name = "key revoke",
    .group = "Keys and authentication",
    .usage = "NAME|KEY",
    .summary = "revoke one key, or all keys with a name",
    .help =
        "All nodes reject a revoked key within two seconds.\n"
        "Example: key revoke pi3",
    .options = {},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = revoke,
    .takes = {Takes::key},
};

const Command kKeyRenew{
    .name = "key renew",
    .group = "Keys and authentication",
    .usage = "",
    .summary = "rotate the key that this command uses",
    .help =
        "The old key stays valid for ten more minutes, for programs that still use it.\n"
        "Example: key renew",
    .options = {},
    .run = renew,
};

const Command kJoin{
    .name = "join",
    .group = "Keys and authentication",
    .usage = "TOKEN [-f]",
    .summary = "exchange a token for a key",
    .help =
        "The key is saved in ~/.config/gfs/key, or in the file given with --key. After\n"
        "that, gfs-cli no longer needs --master.\n"
        "Example: join gfs1.c2VjcmV0...",
    .options = {{'f', "force", "", "overwrite an existing key"}},
    .arguments_min = 1,
    .arguments_max = 64,
    .run = join,
    .takes = {Takes::text},
};

}  // namespace gfs::cli
