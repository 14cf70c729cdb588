#include "client_cli/cli/session/advice.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "bus/dial_errors.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/failed_attempts.h"
#include "client_cli/transfer/paths.h"

namespace gfs::cli {

namespace {

// An error has no field for its subject, so its message has to show it. A rule that an older or newer node's wording
// misses costs only the more specific advice.
struct Subject {
  std::optional<Code> code;  // nothing: any
  std::string_view phrase;
  std::string_view advice;
};

constexpr std::string_view kGetKey = "get a token from an admin (`key invite`), then run `gfs-cli join TOKEN`";
constexpr std::string_view kGetToken = "copy the whole token again, or ask an admin for a new one (`key invite`)";

constexpr Subject kSubjects[] = {
    {{}, "a token was given where the path", "exchange it for a key with `gfs-cli join TOKEN`"},
    {{}, "contains a token, not a key", "exchange it for a key with `gfs-cli join TOKEN`"},
    {{}, "the key itself was given", "save the key in a file with mode 600, and set GFS_KEY or --key to its path"},
    {{}, "given where an address is expected", "use a token with `gfs-cli join TOKEN`, and a key file with --key"},
    {Code::not_found, "cannot read the key", "check --key and GFS_KEY, or create a key with `gfs-cli join TOKEN`"},
    {{}, "cannot read the key", "check the owner and mode of the file and its directories (`ls -l`)"},
    {{}, "other users can read the key", "restrict its mode; if others may have copied it, also run `key renew`"},
    {{}, "belongs to another user", "use your own copy of the key, or run the command as that user"},
    {Code::refused, "the key /", "check --key and GFS_KEY"},
    {Code::malformed, "key file", "check --key and GFS_KEY"},
    {Code::malformed, "token", kGetToken},
    {Code::not_allowed, "master.lock_snapshots",
     "only an admin can lock or unlock snapshots; use an admin key (--key FILE)"},
    {Code::not_allowed, "this token", "ask an admin for a new token (`key invite`)"},
    {{}, "this invitation", "ask an admin for a new token with the right role (`key invite --role ROLE`)"},
    {Code::already_exists, "there is a key at", "replace it with `join -f`, or choose another file with --key"},
    {Code::not_allowed, bus::kKeyRevoked,
     "get a token from an admin (`key invite`), then run `gfs-cli join -f TOKEN`; after `key renew`, just start again"},
    {Code::not_allowed, "requires a key", kGetKey},
    {Code::not_allowed, bus::kNotLetIn,
     "check --master and --key; if the master was replaced, get a new token (`key invite`)"},
    {Code::not_allowed, "is only for", "use a path inside that directory, or another key (--key FILE)"},
    {Code::not_allowed, "snapshots are read-only",
     "copy it out with `snapshot restore`, or remove it with `snapshot rm`"},
    {Code::not_found, "no server", "`server ls` lists the servers"},
    {Code::not_found, "no master", "`master ls` lists the masters"},
    {Code::not_found, "no machine", "`machine ls` lists the machines"},
    {Code::not_found, "no key", "`key ls` lists the keys"},
    {Code::not_found, "no schedule", "`snapshot schedule` lists the schedules"},
    {Code::not_found, "no snapshot", "`snapshot ls` lists the snapshots"},
    {Code::already_exists, "tracks the events of",
     "choose another --name, or release the cursor from its path with `cursor set`"},
    {Code::not_found, "no cursor", "`cursor ls` lists the cursors"},
    {Code::not_found, "no group", "`group ls` lists the consumer groups"},
    {Code::not_found, "the trash", "`trash ls` lists what can be restored"},
    {Code::not_found, "the pattern", "run `ls` on the directory to check the pattern"},
    {Code::not_found, "in quarantine", "`gc ls SERVER` lists the quarantined replicas"},
    {Code::conflict, "a different request", "use the --req id only with the command that it was printed for"},
    {Code::in_use, "is held by", "stop the other process, or connect to it with --master"},
};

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

// Disks are full: the servers' or the master's.
bool lacks_space(const Error& error) {
  const auto says = [](const Reason& reason) { return reason.reason.contains(name_of(Code::no_space)); };
  return error.code == Code::no_space || std::ranges::any_of(error.why, says);
}

// For a file of this machine. Empty: the advice for the cluster's files fits, too.
std::string_view local_advice(const Error& error) {
  const auto is = [&](int number) { return error.why.front().reason == std::strerror(number); };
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
  const std::vector<FailedAttempt> attempts = attempts_of(error);
  switch (outage_of(error)) {
    case Outage::none:
      return {};
    case Outage::no_quorum:
      return "start the missing masters; if they are permanently lost, see docs/operations/recovery.md";
    case Outage::no_leader:
      return "check that a majority of the masters are running and can reach each other";
    case Outage::no_answer:
      break;
  }
  if (std::ranges::any_of(attempts, [](const FailedAttempt& one) { return one.text.contains("unknown host"); }))
    return "check the host name in --master and GFS_MASTER, and this machine's name server";
  if (std::ranges::all_of(attempts, [](const FailedAttempt& one) { return one.text.contains(bus::kRefused); }))
    return "start gfs-master at that address, or check --master and GFS_MASTER";
  return "check that the masters are running and reachable from here; if they are only slow, raise --timeout";
}

std::string not_found_advice(const Error& error, std::string_view verb) {
  if (family_of(verb) == "orphan") return "`orphan ls` lists the orphan chunks";
  if (error.message.contains("chunk ") && !error.message.contains(" /")) return "`chunk ls PATH` lists a file's chunks";
  if (family_of(verb) == "server") return "`server ls` lists the servers";
  if (is_one_of(verb, {"log stat", "log dump", "restore", "backup"})) return "check the path on this machine";
  if (is_about_cluster(verb)) return see_help(verb);
  return verb == "mkdir" ? "use `mkdir -p` to create the parent directories"
                         : "run `ls` on the parent directory to check the name";
}

std::string exists_advice(std::string_view verb) {
  if (is_one_of(verb, {"put", "get", "cp", "mv", "ln"})) return fmt::format("use `{} -f` to replace it", verb);
  if (verb == "mkdir") return "use `mkdir -p` if the directory may exist, or choose another name";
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
      if (error.message.contains(transfer::kOnlyMounts))
        return "use a mount, or `mv` a directory above it to a shorter path";
      return see_help(verb);
    case Code::not_found:
      return not_found_advice(error, verb);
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
      return error.message.contains("shadow") ? "connect to the master with --master"
                                              : "check that the disk and the directory are writable";
    case Code::refused:
      return "nothing was changed; see `" + see_help(verb) + "`";
    case Code::corrupt:
      if (error.message.contains(" is lost"))
        return "restore the file from a copy, or run `get --salvage`; `find / --health unreadable` lists all such "
               "files";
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
      if (error.message.contains("upgrade finalize")) return "upgrade all machines, then run `upgrade finalize`";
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
      if (std::ranges::any_of(attempts_of(error),
                              [](const auto& one) { return one.code == name_of(Code::unreachable); }))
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
  if (lacks_space(error))
    first = "disks are full (see `health detail`): remove files, run `trash purge` and `gc purge`, or add a disk";
  if (error.code == Code::no_space && error.text().contains("master's disk is full"))
    first = "free some space on the masters' own disks, which `health detail` names";
  if (error.code == Code::no_space && error.text().contains("masters have no memory"))
    first = "remove files or snapshots and run `trash purge`, or give the masters more memory";
  if (!first.empty() && (!repeats || error.code == Code::unreachable)) return first;
  if (!first.empty()) return fmt::format("{}; then retry with --req {}", first, context.request->text());
  if (repeats && error.code != Code::unreachable && error.code != Code::record_expired) {
    return fmt::format("retry with --req {}: the request is applied only once, even if it already succeeded",
                       context.request->text());
  }
  // A path may contain any of the phrases.
  if (error.code == Code::not_found && error.message.ends_with(" does not exist"))
    return not_found_advice(error, context.verb);
  for (const Subject& subject : kSubjects) {
    if (subject.code.value_or(error.code) == error.code && error.message.contains(subject.phrase))
      return std::string(subject.advice);
  }
  return advice_for_code(error, context.verb);
}

}  // namespace gfs::cli
