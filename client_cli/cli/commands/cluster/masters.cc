// The group of masters: master ls, add, remove, transfer.
#include <algorithm>

#include "base/units.h"
#include "bus/address.h"
#include "bus/listen_address.h"
#include "bus/machines.h"
#include "bus/names/resolve_listen.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

using Masters = bus::ListMasters::Reply;

Result<Masters> list(Session& session) {
  return session.run<Masters>([](Filesystem& filesystem) { return filesystem.masters(); });
}

std::vector<std::string> row_for_people(const Output& out, const bus::ListMasters::Master& master, std::uint64_t term) {
  const bool away = bus::is_away(master), heard = master.heard_ms >= 0;
  return {out.name(bus::name_of(master)),
          out.name(master.address),
          away ? out.colored(Output::Color::bad, "away") : out.colored(Output::Color::good, master.role),
          std::to_string(term),
          heard ? std::to_string(master.index) : "-",
          heard ? std::to_string(master.lag) : "-",
          heard ? format_duration(std::chrono::milliseconds(master.heard_ms)) + " ago" : "not in this term",
          hex(master.id)};
}

Result<int> ls(Session& session, const Arguments&) {
  Output& out = session.out();
  Result<Masters> masters = list(session);
  if (!masters) return fail(std::move(masters));
  Table table({"MASTER", "ADDRESS", "ROLE", ">TERM", ">INDEX", ">LAG", ">SEEN", "ID"});
  for (const bus::ListMasters::Master& one : masters->masters) {
    if (out.json()) {
      out.object({{"name", hex(one.id)},
                  {"address", one.address},
                  {"role", one.role},
                  {"term", masters->term},
                  {"index", one.index},
                  {"lag", one.lag},
                  {"last_seen_ms", one.heard_ms},
                  {"machine", bus::name_of(one)}});
      continue;
    }
    table.add(out.to_terminal()
                  ? row_for_people(out, one, masters->term)
                  : std::vector{hex(one.id), one.address, one.role, std::to_string(masters->term),
                                std::to_string(one.index), std::to_string(one.lag), std::to_string(one.heard_ms),
                                bus::name_of(one), std::string(bus::is_away(one) ? "away" : "up")});
  }
  table.print(out);
  if (out.json()) return kOk;
  if (masters->masters.size() == 1) {
    out.note("if this master fails, the cluster stops: `help master add` says how to get a second and a third");
  } else if (masters->spare == 0) {
    out.note("if one more master fails, the cluster stops");
  }
  return kOk;
}

// Matches all aliases, because members are listed by IP address while users type host names.
const bus::ListMasters::Master* find(const Masters& masters, const std::vector<bus::Address>& names) {
  const auto found = std::ranges::find_if(
      masters.masters, [&](const auto& one) { return std::ranges::find(names, one.address) != names.end(); });
  return found == masters.masters.end() ? nullptr : &*found;
}

// What to call the master that was typed: the name of its machine, an address or an id.
Result<std::string> named(Session& session, const std::string& typed) {
  Result<Masters> masters = list(session);
  if (!masters) return fail(std::move(masters));
  const std::vector<bus::ListMasters::Master>& all = masters->masters;
  if (std::ranges::count(all, typed, &bus::ListMasters::Master::machine) == 1)
    return hex(std::ranges::find(all, typed, &bus::ListMasters::Master::machine)->id);
  const Result<bus::Address> address = bus::master_address(typed);
  const bool id = std::ranges::any_of(all, [&](const auto& one) { return hex(one.id) == typed; });
  const bus::ListMasters::Master* found = id || !address ? nullptr : find(*masters, bus::listen_names(*address));
  return found == nullptr ? typed : found->address;
}

// Returns the command to run on the machine of the new master. `names` are the aliases of its address.
std::string join_line(const Session& session, const Masters& masters, const std::vector<bus::Address>& names) {
  if (!session.key_path().empty())
    return fmt::format(
        "gfs-master --data DIR --listen {} --join TOKEN      # gfs-cli key invite --role master prints it",
        names.front());
  const auto leader = std::ranges::find(masters.masters, "leader", &bus::ListMasters::Master::role);
  const bool known = leader != masters.masters.end() && !leader->address.empty();
  return fmt::format("gfs-master --data DIR --listen {} --join {}{}", names.front(),
                     known ? leader->address : session.master(), bus::only_local(names.back()) ? "" : " --insecure");
}

Result<int> add(Session& session, const Arguments& arguments) {
  Output& out = session.out();
  Result<bus::Address> address = bus::master_address(arguments[0]);
  if (!address) return fail(std::move(address));
  const std::vector<bus::Address> names = bus::listen_names(*address);
  bool told = false;
  while (true) {
    Result<Masters> masters = list(session);
    if (!masters) return fail(std::move(masters));
    const bus::ListMasters::Master* found = find(*masters, names);
    if (found != nullptr && found->role != "learner") {
      if (out.json()) out.object({{"address", *address}, {"masters", masters->masters.size()}});
      if (!out.json())
        out.note(fmt::format("{} is a member: the group has {} masters", out.name(*address), masters->masters.size()));
      return kOk;
    }
    if (!std::exchange(told, true)) {
      out.note("start it there, with a directory of its own:\n  " + out.name(join_line(session, *masters, names)));
    }
    auto wait = [](Filesystem& filesystem) -> Task<> { co_await filesystem.executor().sleep(300ms); };
    Result<> waited = session.run<void>(wait);
    if (!waited) return fail(std::move(waited));
  }
}

Result<int> remove(Session& session, const Arguments& arguments) {
  Result<std::string> name = named(session, arguments[0]);
  if (!name) return fail(std::move(name));
  auto work = [master = *name](Filesystem& filesystem) { return filesystem.remove_master(master); };
  Result<> done = session.run<void>(work);
  if (!done) return fail(std::move(done));
  if (session.out().json()) session.out().object({{"removed", arguments[0]}});
  session.out().hint(
      "The master has left the group, and its key, if any, is revoked. Next, stop it on its machine:\n"
      "  sudo systemctl disable --now gfs-master");
  return kOk;
}

Result<int> transfer(Session& session, const Arguments& arguments) {
  Result<std::string> name = arguments.count() > 0 ? named(session, arguments[0]) : std::string();
  if (!name) return fail(std::move(name));
  auto work = [master = *name](Filesystem& filesystem) { return filesystem.transfer_lead(master); };
  Result<std::string> leader = session.run<std::string>(work);
  if (!leader) return fail(std::move(leader));
  Output& out = session.out();
  if (out.json()) {
    out.object({{"leader", *leader}});
  } else {
    out.note(fmt::format("{} leads now", out.name(*leader)));
  }
  return kOk;
}

}  // namespace

const Command kMasterLs{
    .name = "master ls",
    .group = "Masters",
    .usage = "",
    .summary = "list the masters and show the leader",
    .help =
        "A master is named after its machine. LAG is the number of log entries that it is\n"
        "missing, and SEEN the time since it last replied to the leader. Piped output has\n"
        "the id first, and ends with the name and `up` or `away`; SEEN is then in\n"
        "milliseconds, or -1 if the master has not replied to this leader.\n"
        "Example: master ls",
    .options = {},
    .run = ls,
};

const Command kMasterAdd{
    .name = "master add",
    .group = "Masters",
    .usage = "ADDRESS",
    .summary = "show how to add a master, and wait for it",
    .help =
        "A group of three masters tolerates one failure, and a group of five tolerates\n"
        "two. The new master fetches the state and then becomes a voter automatically.\n"
        "This command only prints the instructions and waits for that to happen.\n"
        "Example: master add pi2",
    .options = {},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = add,
    .takes = {Takes::text},
};

const Command kMasterRemove{
    .name = "master remove",
    .group = "Masters",
    .usage = "MASTER",
    .summary = "remove a master from the group",
    .help =
        "MASTER is a name, an address or an id. Stop that master afterwards; its data\n"
        "directory can no longer be used. The command is refused if too few of the other\n"
        "masters respond. To remove a whole machine, use `machine remove`.\n"
        "Example: master remove pi2",
    .options = {},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = remove,
    .takes = {Takes::master},
};

const Command kMasterTransfer{
    .name = "master transfer",
    .group = "Masters",
    .usage = "[MASTER]",
    .summary = "transfer leadership to another master",
    .help =
        "Use this before maintenance on the leader's machine. A leader that is stopped\n"
        "cleanly also transfers its leadership.\n"
        "Example: master transfer pi2",
    .options = {},
    .arguments_max = 1,
    .run = transfer,
    .takes = {Takes::master},
};

}  // namespace gfs::cli
