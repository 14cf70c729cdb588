#include "client_cli/cli/session/advice.h"

#include <algorithm>
#include <cerrno>

#include "bus/dial_errors.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/failed_attempts.h"

namespace gfs::cli {

namespace {

std::string_view advice_for_cause(const Error& error) {
  if (error.cause == Cause::key_of_other_user) return "use your own copy of the key, or run the command as that user";
  if (error.code != Code::not_allowed || !bus::is_key_failure(error)) return {};
  if (error.cause == Cause::key_revoked)
    return "get a token from an admin (`key invite`), then run `gfs-cli join -f TOKEN`; after `key renew`, just start "
           "again";
  if (error.cause == Cause::key_required)
    return "get a token from an admin (`key invite`), then run `gfs-cli join TOKEN`";
  return "check --master and --key; if the master was replaced, get a new token (`key invite`)";
}

bool has_step(const Error& error, Cause cause) {
  return std::ranges::find(error.why, cause, &Reason::cause) != error.why.end();
}

bool has_step(const Error& error, Code code) {
  return std::ranges::find(error.why, code, &Reason::code) != error.why.end();
}

bool is_one_of(std::string_view verb, std::initializer_list<std::string_view> verbs) {
  return std::ranges::find(verbs, verb) != verbs.end();
}

std::string_view family_of(std::string_view verb) { return verb.substr(0, verb.find(' ')); }

// Whether the command is about nodes, keys or chunks rather than about paths.
bool is_about_cluster(std::string_view verb) {
  return is_one_of(family_of(verb),
                   {"server", "master", "machine", "key", "join", "setup", "restore", "upgrade", "gc", "scrub",
                    "repair", "rebalance", "why", "health", "lease", "orphan", "log", "cursor"});
}

std::string see_help(std::string_view verb) { return verb.empty() ? "gfs-cli help" : fmt::format("help {}", verb); }

// For a file of this machine. Empty: the advice for the cluster's files fits, too.
std::string_view local_advice(const Error& error) {
  const auto is = [&](int number) { return error.why.front().system_error == number; };
  if (is(ENOSPC) || is(EDQUOT) || error.code == Code::no_space)
    return "free some space on this machine's disk (`df -h`) or choose another directory, then retry";
  if (is(EROFS)) return "this machine has mounted that file system read-only; choose another directory";
  if (is(EACCES) || is(EPERM) || error.code == Code::not_allowed || error.code == Code::read_only)
    return "check the owner and mode on this machine (`ls -l`), or choose another directory";
  if (is(ENOTDIR) || error.code == Code::not_a_directory)
    return "check this path on this machine: one of its parents is not a directory";
  if (is(ENOENT) || error.code == Code::not_found) return "list the parent directory on this machine to check the name";
  if (is(ENAMETOOLONG) || is(EINVAL) || is(EILSEQ)) return "choose a name that this machine's file system allows";
  if (is(ELOOP)) return "check the symbolic links in this path on this machine (`namei PATH`)";
  if (is(EFBIG)) return "choose a file system that supports files of this size, or raise `ulimit -f`";
  if (is(EMFILE) || is(ENFILE)) return "raise the limit on open files (`ulimit -n`)";
  if (is(EPIPE) || is(EBADF)) return "check the program or the redirection at the other end of this stream";
  if (is(EISDIR) && error.code != Code::is_a_directory) return "give the path of a file";
  return error.code == Code::io_error ? "check this machine's disk for errors (`dmesg`)" : "";
}

std::string_view outage_advice(const Error& error) {
  if (exit_code(error.code) == kUnavailable && has_step(error, Cause::other_protocol))
    return "install the same version of gfs on all machines; see docs/operations/upgrade.md";
  switch (outage_of(error)) {
    case Outage::none:
    case Outage::other_version:
      return {};
    case Outage::no_quorum:
      return "start the missing masters; if they are permanently lost, see docs/operations/recovery.md";
    case Outage::no_leader:
      return "check that a majority of the masters are running and can reach each other";
    case Outage::no_answer:
      break;
  }
  if (has_step(error, Cause::unknown_host))
    return "check the host name in --master and GFS_MASTER, and this machine's name server";
  if (std::ranges::all_of(error.why, [](const Reason& one) { return one.cause == Cause::connection_refused; }))
    return "start gfs-master at that address, or check --master and GFS_MASTER";
  return "check that the masters are running and reachable from here; if they are only slow, raise --timeout";
}

std::string not_found_advice(std::string_view verb) {
  // The things that a command, or a family of commands, is about.
  constexpr std::pair<std::string_view, std::string_view> kListings[] = {
      {"snapshot create", ""},
      {"chunk ls", ""},
      {"snapshot schedule", "check the path; `snapshot schedule` lists the schedules"},
      {"snapshot", "`snapshot ls` lists the snapshots"},
      {"chunk", "`chunk ls PATH` lists a file's chunks"},
      {"why chunk", "`chunk ls PATH` lists a file's chunks"},
      {"orphan", "`orphan ls` lists the orphan chunks"},
      {"server", "`server ls` lists the servers"},
      {"master", "`master ls` lists the masters"},
      {"machine", "`machine ls` lists the machines"},
      {"key revoke", "`key ls` lists the keys"},
      {"cursor", "`cursor ls` lists the cursors"},
      {"group", "check the path; `group ls` lists the consumer groups"},
      {"trash", "`trash ls` lists what can be restored"},
      {"gc", "`gc ls SERVER` lists the quarantined replicas"}};
  const auto* const listing = std::ranges::find_if(
      kListings, [verb](const auto& one) { return one.first == verb || one.first == family_of(verb); });
  if (listing != std::end(kListings) && !listing->second.empty()) return std::string(listing->second);
  if (is_one_of(verb, {"log stat", "log dump", "restore", "backup"})) return "check the path on this machine";
  if (is_about_cluster(verb)) return see_help(verb);
  return verb == "mkdir" ? "use `mkdir -p` to create the parent directories"
                         : "run `ls` on the parent directory to check the name";
}

std::string exists_advice(std::string_view verb) {
  if (is_one_of(verb, {"put", "get", "cp", "mv", "ln"})) return fmt::format("use `{} -f` to replace it", verb);
  if (verb == "mkdir") return "use `mkdir -p` if the directory may exist, or choose another name";
  if (verb == "watch") return "choose another --name, or release the cursor from its path with `cursor set`";
  if (verb == "join") return "replace it with `join -f`, or choose another file with --key";
  if (verb == "snapshot restore") return "add -f to roll it back in place, or choose another name";
  if (verb == "snapshot create") return "choose another name; `snapshot ls` lists the snapshots";
  if (is_one_of(family_of(verb), {"key", "machine"})) return "`key ls` lists the keys and their names";
  if (is_about_cluster(verb)) return see_help(verb);
  return "choose another name, or move the existing entry away";
}

std::string advice_for_code(const Error& error, std::string_view verb) {
  switch (error.code) {
    case Code::invalid_argument:
    case Code::too_large:
      return see_help(verb);
    case Code::not_found:
      return not_found_advice(verb);
    case Code::not_a_directory:
      return "run `stat` on this path and its parents: one of them is not a directory";
    case Code::is_a_directory:
      return is_one_of(verb, {"rm", "cp", "get", "put"}) ? fmt::format("use `{} -r` for a directory", verb)
                                                         : "give the path of a file, or run `ls` on the directory";
    case Code::already_exists:
      return exists_advice(verb);
    case Code::not_empty:
      return is_one_of(verb, {"rm", "rmdir"}) ? "use `rm -r` to remove the directory and its contents"
                                              : "remove the directory's contents first";
    case Code::conflict:
      return is_about_cluster(verb) ? see_help(verb) : "check its current state and retry";
    case Code::wrong_cluster:
      return "check --master and GFS_MASTER: the address belongs to a different cluster";
    case Code::not_allowed:
      return "use a key that permits this operation (--key FILE); an admin can create one with `key invite`";
    case Code::not_formatted:
      return "give the directory that gfs-master has as --data";
    case Code::unreachable:
    case Code::lost_link:
      return "check that this server is running and reachable from here; `server ls` shows which are up";
    case Code::deadline:
    case Code::expired:
      return "retry with a longer --timeout; `status` shows which servers are up";
    case Code::not_enough_servers:
      return "start more chunkservers; `server ls` shows which are up";
    case Code::quota_exceeded:
      return "remove files, or raise the quota with `setpolicy DIR --quota-files/--quota-bytes`; `getpolicy DIR` shows "
             "the usage";
    case Code::events_lapsed:
      return "use --from beginning for the oldest retained events; for earlier changes, inspect the files";
    case Code::not_kept:
      return "use `cat --offset N` with the offset in the message; `records` and `tail` skip expired data "
             "automatically";
    case Code::read_only:
      return "check that the disk and the directory are writable";
    case Code::refused:
      return "nothing was changed; see `" + see_help(verb) + "`";
    case Code::corrupt:
      return is_one_of(family_of(verb), {"backup", "restore", "log"})
                 ? "use another copy; see docs/operations/backup.md"
                 : "run `chunk ls PATH` to list the replicas; the servers' logs name the damaged block";
    case Code::out_of_sequence:
      return "resend the writer's earlier records first, or continue with a higher sequence number";
    case Code::sealed:
      return "append instead: this part of the file holds appended records and cannot be overwritten";
    case Code::record_expired:
      return "check whether the request was applied; it is too old to be retried safely";
    case Code::suspect:
      return "start the chunk's other servers, so that an intact replica can repair the rest";
    case Code::wrong_version:
    case Code::unknown_kind:
      return "use the same version of gfs on both sides";
    case Code::malformed:
      return error.why.empty() ? see_help(verb) : "check that --master names a gfs master of a compatible version";
    case Code::cancelled:
      if (verb == "cp") return "incomplete files were removed; retry, or finish a tree with `cp -rf SOURCE/. COPY`";
      return is_one_of(verb, {"put", "get"}) ? "retry; incomplete files were removed" : "retry";
    case Code::io_error:
    case Code::internal:
      return "check the servers' logs, then retry";
    default:
      if (has_step(error, Code::unreachable))
        return "start the servers that are down, or check the network; `server ls` shows which are up";
      return "retry; `status` shows the cluster's health";
  }
}

}  // namespace

std::string advice_for(const Error& error, const ErrorContext& context) {
  if (!context.advice.empty()) return context.advice;
  const bool local = !error.why.empty() && error.why.front().server == kThisMachine;
  if (local && !local_advice(error).empty()) return std::string(local_advice(error));
  const bool repeats = context.repeatable && context.request;
  std::string first(outage_advice(error));
  if (error.code == Code::no_space || has_step(error, Code::no_space))
    first = "disks are full (see `health detail`): remove files, run `trash purge` and `gc purge`, or add a disk";
  if (error.code == Code::no_space && !error.advice.empty()) first = error.advice;
  if (!first.empty() && (!repeats || error.code == Code::unreachable)) return first;
  if (!first.empty()) return fmt::format("{}; then retry with --req {}", first, context.request->text());
  if (repeats && error.code != Code::unreachable && error.code != Code::record_expired) {
    return fmt::format("retry with --req {}: the request is applied only once, even if it already succeeded",
                       context.request->text());
  }
  if (!error.advice.empty()) return error.advice;
  if (const std::string_view advice = advice_for_cause(error); !advice.empty()) return std::string(advice);
  return advice_for_code(error, context.verb);
}

}  // namespace gfs::cli
