// Whole machines: machine invite, ls, remove, replace.
#include <algorithm>

#include "base/units.h"
#include "bus/host_address.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/client/operations/machine_removal.h"

namespace gfs::cli {

namespace {

using Machines = std::vector<bus::Machine>;

Result<client::MachineInvitation> machine_invitation(const Arguments& arguments) {
  Result<Duration> time = parse_duration(arguments.value("for", "1h"));
  if (!time || *time < 1s || *time > 30 * 24h)
    return fail(Code::invalid_argument, "--for: must be a time from 1s to 30d, such as 2h");
  return client::MachineInvitation{arguments[0], arguments.has("master"), *time};
}

void print_machine_token(Output& out, const bus::MachineToken& token, Duration time) {
  if (out.json()) {
    out.object({{"name", token.name}, {"master", token.master.has_value()}, {"token", token.text()}});
    return;
  }
  out.line(token.text());
  (void)out.flush();
  out.note(
      fmt::format("This token sets up the chunkserver{} of {}. It works once, within {}. On that machine, run:\n"
                  "  sudo gfs-cli setup join TOKEN",
                  token.master ? " and the master" : "", token.name, format_duration(time)));
}

// A token may add the daemon that a machine lacks, or finish a setup that was interrupted.
Task<bus::MachineToken> invite_new_machine(Filesystem& filesystem, client::MachineInvitation invitation) {
  const Machines all = co_await client::list_machines(filesystem);
  const auto found = std::ranges::find(all, invitation.name, &bus::Machine::name);
  if (found != all.end() && found->server && (found->master || !invitation.master))
    co_await fail(Code::already_exists,
                  "the cluster already has a machine {0}; choose another name, or use `gfs-cli machine replace {0}`",
                  invitation.name);
  co_return co_await client::invite_machine(filesystem, std::move(invitation));
}

Result<int> run_machine_invite(Session& session, const Arguments& arguments) {
  Result<client::MachineInvitation> invitation = machine_invitation(arguments);
  if (!invitation) return fail(std::move(invitation));
  Result<bus::MachineToken> token = session.run<bus::MachineToken>(
      [&](Filesystem& filesystem) { return invite_new_machine(filesystem, *invitation); });
  if (!token) return fail(std::move(token));
  print_machine_token(session.out(), *token, invitation->time);
  return kOk;
}

// Machines that have an unused token appear as "invited". Only an admin can see them.
Task<Machines> machines_with_invited(Filesystem& filesystem) {
  Machines all = co_await client::list_machines(filesystem);
  const Result<bus::ListKeys::Reply> listed = co_await filesystem.keys().outcome();
  if (!listed) co_return all;
  for (const bus::KeyInfo& key : listed->keys) {
    if (key.role != bus::kGuest || !key.node.empty() || key.grants != bus::kChunkserver) continue;
    if (std::ranges::count(all, key.name, &bus::Machine::name) == 0) all.push_back({key.name, {}, {}});
  }
  co_return all;
}

struct MachineRow {
  std::string host, master, server;  // empty: it has none
  std::int64_t seen_ms = -1;
};

MachineRow row_of(const bus::Machine& machine) {
  MachineRow row;
  if (machine.master) {
    row.host = bus::host_of(machine.master->address);
    row.master = bus::is_away(*machine.master) ? "away" : machine.master->role;
    row.seen_ms = machine.master->heard_ms;
  }
  if (machine.server) {
    if (row.host.empty()) row.host = bus::host_of(machine.server->address);
    row.server = machine.server->state;
    const std::int64_t seen = machine.server->last_seen_ms;
    if (seen >= 0 && (row.seen_ms < 0 || seen < row.seen_ms)) row.seen_ms = seen;
  }
  if (!machine.master && !machine.server) row.server = "invited";
  return row;
}

std::string state_cell(const Output& out, const std::string& state) {
  if (state.empty()) return "-";
  const bool good = state == "up" || state == "leader" || state == "follower";
  const bool bad = state == "lost" || state == "away";
  return out.colored(good ? Output::Color::good : bad ? Output::Color::bad : Output::Color::warning, state);
}

Result<int> run_machine_ls(Session& session, const Arguments&) {
  Result<Machines> machines = session.run<Machines>(machines_with_invited);
  if (!machines) return fail(std::move(machines));
  Output& out = session.out();
  Table table({"MACHINE", "HOST", "MASTER", "CHUNKSERVER", ">USED", ">FREE", ">SEEN"});
  const auto size = [&](std::uint64_t bytes) { return out.to_terminal() ? format_size(bytes) : std::to_string(bytes); };
  const auto or_null = [](const std::string& text) { return text.empty() ? Json() : Json(text); };
  for (const bus::Machine& machine : *machines) {
    const MachineRow row = row_of(machine);
    const bus::ServerInfo server = machine.server.value_or(bus::ServerInfo());
    if (out.json()) {
      out.object({{"name", machine.name},
                  {"host", row.host},
                  {"master", or_null(row.master)},
                  {"chunkserver", or_null(row.server)},
                  {"used", server.used},
                  {"free", server.free},
                  {"last_seen_ms", row.seen_ms}});
      continue;
    }
    std::string seen = std::to_string(row.seen_ms);
    if (out.to_terminal())
      seen = row.seen_ms < 0 ? "-" : format_duration(std::chrono::milliseconds(row.seen_ms)) + " ago";
    table.add({out.name(machine.name), row.host.empty() ? "-" : out.name(row.host), state_cell(out, row.master),
               state_cell(out, row.server), size(server.used), size(server.free), seen});
  }
  table.print(out);
  return kOk;
}

client::MachineRemoval::Options removal_options(Session& session, const Arguments& arguments) {
  return {arguments[0], arguments.has("force"), arguments.has("give-up"),
          [&out = session.out()](const std::string& step) { out.note(escape_for_terminal(step)); }};
}

void say_machine_is_removed(Output& out, const client::MachineRemoval& removal) {
  const bus::Machine& machine = removal.machine();
  if (!machine.master && !machine.server) {
    out.note(fmt::format("The earlier tokens and keys of {} are revoked.", machine.name));
    return;
  }
  out.note(fmt::format("{} has left the cluster{}. Its disks still hold data; erase them before you give it away.",
                       escape_for_terminal(machine.name), removal.revoked() > 0 ? ", and its keys are revoked" : ""));
  if (removal.revoked() > 0) out.note("If it also held keys of admins or users, revoke those: see `gfs-cli key ls`.");
}

Result<int> run_machine_remove(Session& session, const Arguments& arguments) {
  Output& out = session.out();
  auto work = [&](Filesystem& filesystem) -> Task<> {
    client::MachineRemoval removal(filesystem, filesystem.executor(), removal_options(session, arguments));
    co_await removal.remove();
    say_machine_is_removed(out, removal);
    if (!removal.machine().master) co_return;
    const Result<bus::ListMasters::Reply> group = co_await filesystem.masters().outcome();
    if (group && group->masters.size() < 3)
      out.note("The cluster now stops if a master fails. Add one: gfs-cli machine invite NAME --master");
  };
  Result<> done = session.run<void>(work);
  if (!done) return fail(std::move(done));
  if (out.json()) out.object({{"removed", arguments[0]}});
  return kOk;
}

Result<int> run_machine_replace(Session& session, const Arguments& arguments) {
  Result<client::MachineInvitation> successor = machine_invitation(arguments);
  if (!successor) return fail(std::move(successor));
  auto work = [&](Filesystem& filesystem) -> Task<bus::MachineToken> {
    (void)co_await filesystem.keys();  // without keys there are no tokens: say so before anything changes
    client::MachineRemoval removal(filesystem, filesystem.executor(), removal_options(session, arguments));
    bus::MachineToken token = co_await removal.replace(*successor);
    say_machine_is_removed(session.out(), removal);
    co_return token;
  };
  Result<bus::MachineToken> token = session.run<bus::MachineToken>(work);
  if (!token) return fail(std::move(token));
  print_machine_token(session.out(), *token, successor->time);
  return kOk;
}

}  // namespace

const Command kMachineInvite{
    .name = "machine invite",
    .group = "Machines",
    .usage = "NAME [--master] [--for TIME]",
    .summary = "create the token for a new machine",
    .help =
        "On the new machine, run `sudo gfs-cli setup join TOKEN`. Without the package,\n"
        "pass the same token to gfs-chunkserver and gfs-master with --join. Anyone who\n"
        "has the token can join the cluster, so send it as you would send a password.\n"
        "Example: machine invite pi2 --master",
    .options = {{0, "master", "", "the machine also runs a master"},
                {0, "for", "TIME", "how long the token is valid (default 1h, at most 30d)"}},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_machine_invite,
    .takes = {Takes::text},
};

const Command kMachineLs{
    .name = "machine ls",
    .group = "Machines",
    .usage = "",
    .summary = "list the machines and their daemons",
    .help =
        "MASTER is leader, follower, learner or away. CHUNKSERVER is a state of\n"
        "`server ls`, or invited if the machine has not used its token yet. In piped\n"
        "output, sizes are in bytes and SEEN is in milliseconds, or -1 for never.\n"
        "Example: machine ls",
    .options = {},
    .run = run_machine_ls,
};

const Command kMachineRemove{
    .name = "machine remove",
    .group = "Machines",
    .usage = "NAME [--force] [--give-up]",
    .summary = "take a machine out of the cluster",
    .help =
        "Drains the machine's chunkserver if it is up, removes its master from the group,\n"
        "revokes its keys and forgets the server. If the command is interrupted, run it\n"
        "again. It is refused if the cluster would stop, or if the other machines cannot\n"
        "hold all replicas, because they are too few or have too little space.\n"
        "Example: machine remove pi4",
    .options = {{0, "force", "", "proceed even if chunks are left with fewer replicas"},
                {0, "give-up", "", "proceed even if a dead machine has the only replica of chunks"}},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_machine_remove,
    .takes = {Takes::machine},
};

const Command kMachineReplace{
    .name = "machine replace",
    .group = "Machines",
    .usage = "NAME [--for TIME] [--force] [--give-up]",
    .summary = "remove a machine and invite its successor",
    .help =
        "Works like `machine remove`, and prints a token for a machine with the same name\n"
        "and the same daemons. Chunks that no other machine can take have one replica\n"
        "fewer until the successor joins. To get a new token, run the command again\n"
        "before the successor has joined.\n"
        "Example: machine replace pi3",
    .options = {{0, "for", "TIME", "how long the token is valid (default 1h, at most 30d)"},
                {0, "force", "", "proceed even if chunks are left with one replica"},
                {0, "give-up", "", "proceed even if a dead machine has the only replica of chunks"}},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_machine_replace,
    .takes = {Takes::machine},
};

}  // namespace gfs::cli
