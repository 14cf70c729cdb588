// The commands orphan ls, get and rm, for chunks that no file references after the master was restored.
#include <algorithm>
#include <map>
#include <tuple>

#include "base/units.h"
#include "client_cli/cli/commands/backup/operator_calls.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/progress.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/chunk_handle.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/server_choice.h"
#include "client_cli/transfer/local/local_files.h"

namespace gfs::cli {

namespace {

using Page = bus::ListOrphans::Reply;
using Orphan = bus::ListOrphans::Orphan;

constexpr std::size_t kDropBatchSize = 64;  // orphans per DropOrphans request

struct Replica {
  bus::ServerInfo server;
  Orphan held;
};

struct Found {
  std::map<ChunkHandle, std::vector<Replica>> chunks;  // the best replica of each first
  std::vector<std::string> silent;                     // servers that did not answer
  std::int64_t left_ms = -1;                           // until the first ones become garbage; -1: not known
};

bool is_better(const Replica& one, const Replica& other) {
  return std::tuple(other.held.version, other.held.length, one.server.server) <
         std::tuple(one.held.version, one.held.length, other.server.server);
}

Result<> list_server_orphans(Session& session, const bus::ServerInfo& server, Found& found) {
  for (ChunkHandle after;;) {
    auto list = [&](Filesystem& fs) { return list_orphans(fs, server.server, after); };
    Result<Page> page = session.run<Page>(list);
    if (!page) return fail(std::move(page));
    for (const Orphan& one : page->orphans) found.chunks[one.handle].push_back({server, one});
    const bool any = !page->orphans.empty() && page->left_ms >= 0;
    if (any) found.left_ms = found.left_ms < 0 ? page->left_ms : std::min(found.left_ms, page->left_ms);
    if (page->last) return {};
    after = page->through;
  }
}

Result<Found> find_all(Session& session) {
  Result<Servers> servers = list_servers(session);
  if (!servers) return fail(std::move(servers));
  Found found;
  for (const bus::ServerInfo& server : *servers) {
    // A request about such a server would be retried until the timeout.
    const bool down = server.state == "lost" || server.state == "left";
    Result<> scanned = down ? fail(Code::unavailable, "it is down") : list_server_orphans(session, server, found);
    if (scanned) continue;
    const Code code = scanned.error().code;
    if (code != Code::unavailable && code != Code::not_found && code != Code::unreachable)
      return fail(std::move(scanned));
    found.silent.push_back(server.address);
  }
  for (auto& [handle, replicas] : found.chunks) std::ranges::sort(replicas, is_better);
  for (const std::string& address : found.silent)
    session.warn(fmt::format("{} does not answer, so chunks that only it holds are not listed", address));
  return found;
}

Result<int> run_ls(Session& session, const Arguments&) {
  Output& out = session.out();
  const Result<Found> found = find_all(session);
  if (!found) return fail(Error(found.error()));
  Table table({"HANDLE", ">VERSION", ">BYTES", "SERVERS"});
  std::uint64_t bytes = 0;
  for (const auto& [handle, replicas] : found->chunks) {
    const Orphan& best = replicas.front().held;
    bytes += best.length;
    std::vector<std::string> addresses;
    for (const Replica& one : replicas) addresses.push_back(one.server.address);
    if (out.json()) {
      out.object(
          {{"handle", hex(handle)}, {"version", best.version.value}, {"length", best.length}, {"servers", addresses}});
      continue;
    }
    table.add({hex(handle), std::to_string(best.version.value),
               out.to_terminal() ? format_size(best.length) : std::to_string(best.length),
               fmt::format("{}", fmt::join(addresses, " "))});
  }
  table.print(out);
  if (!out.json() && !found->chunks.empty()) {
    const std::string left =
        found->left_ms < 0 ? "" : "; they are kept for " + format_duration(std::chrono::milliseconds(found->left_ms));
    out.note(fmt::format("{} chunks, {}{}", found->chunks.size(), format_size(bytes), left));
  }
  return found->silent.empty() ? kOk : kPartly;
}

// Copies a whole replica from one server. After an error, continues at the same offset with the next server.
Result<std::uint64_t> copy(Session& session, const std::vector<Replica>& replicas,
                           const std::function<Result<>(std::string_view)>& write) {
  const Orphan& best = replicas.front().held;
  Progress progress(session.out(), hex(best.handle), best.length);
  std::uint64_t at = 0;
  std::optional<Error> error;
  for (const Replica& one : replicas) {
    if (one.held.version != best.version || one.held.length != best.length) break;
    error.reset();
    while (at < best.length && !error) {
      auto read = [&](Filesystem& fs) { return read_orphan(fs, one.server.address, best.handle, at); };
      const Result<Bytes> piece = session.run<Bytes>(read);
      if (!piece) error = piece.error();
      if (piece && piece->empty()) error = Error{Code::corrupt, "the chunk is shorter than before", {}};
      if (error) break;
      if (Result<> written = write(piece->view()); !written) return fail(std::move(written));
      at += piece->size();
      progress.add(piece->size());
    }
    if (!error) return at;
    if (error->code == Code::cancelled) break;
  }
  return fail(std::move(*error));
}

Result<int> run_get(Session& session, const Arguments& arguments) {
  Result<ChunkHandle> handle = parse_handle(arguments[0]);
  if (!handle) return fail(std::move(handle));
  const std::string& path = arguments[1];
  Output& out = session.out();
  std::optional<NewLocalFile> target;
  if (path != "-") {
    Result<NewLocalFile> begun = NewLocalFile::begin(path, {arguments.has("force"), true}, {});
    if (!begun) return fail(std::move(begun));
    target.emplace(std::move(*begun));
  }
  const Result<Found> found = find_all(session);
  if (!found) return fail(Error(found.error()));
  const auto replicas = found->chunks.find(*handle);
  if (replicas == found->chunks.end())
    return fail(Code::not_found, "no server has chunk {}, or it belongs to a file", *handle);
  Result<std::uint64_t> size = copy(session, replicas->second, [&](std::string_view bytes) -> Result<> {
    if (target) return target->write(bytes);
    out.data(bytes);
    return out.flush();
  });
  if (!size) return fail(std::move(size));
  if (!target) return kOk;
  if (Result<> complete = target->end(); !complete) return fail(std::move(complete));
  LocalArrivals arrivals;
  arrivals.add(std::move(*target));
  std::vector<std::pair<std::string, Error>> failed = arrivals.appear();
  if (!failed.empty()) return fail(std::move(failed.front().second));
  if (out.json()) out.object({{"handle", hex(*handle)}, {"local", path}, {"size", *size}});
  return kOk;
}

Result<int> run_rm(Session& session, const Arguments& arguments) {
  const bool all = arguments.has("all");
  if (all == (arguments.count() > 0))
    return fail(Code::invalid_argument, "name the chunks as `orphan ls` shows them, or give --all");
  const Result<Found> found = find_all(session);
  if (!found) return fail(Error(found.error()));
  std::map<ServerId, std::vector<Orphan>> by_server;
  const auto add = [&](const std::vector<Replica>& replicas) {
    for (const Replica& one : replicas) by_server[one.server.server].push_back(one.held);
  };
  for (const std::string& text : arguments.rest()) {
    Result<ChunkHandle> handle = parse_handle(text);
    if (!handle) return fail(std::move(handle));
    const auto replicas = found->chunks.find(*handle);
    if (replicas == found->chunks.end())
      return fail(Code::not_found, "no server has chunk {}, or it belongs to a file; nothing was changed", *handle);
    add(replicas->second);
  }
  if (all) {
    for (const auto& [handle, replicas] : found->chunks) add(replicas);
  }
  std::uint64_t dropped = 0, kept = 0;
  for (const auto& [server, orphans] : by_server) {
    for (std::size_t at = 0; at < orphans.size(); at += kDropBatchSize) {
      const auto begin = orphans.begin() + static_cast<std::ptrdiff_t>(at);
      const auto end = orphans.begin() + static_cast<std::ptrdiff_t>(std::min(at + kDropBatchSize, orphans.size()));
      bus::DropOrphans ask{server, {begin, end}};
      using Done = bus::DropOrphans::Reply;
      const Result<Done> done = session.run<Done>([ask](Filesystem& fs) { return drop_orphans(fs, ask); });
      if (!done) return fail(Error(done.error()));
      dropped += done->dropped;
      kept += done->kept;
    }
  }
  Output& out = session.out();
  if (out.json()) {
    out.object({{"replicas", dropped}, {"kept", kept}});
  } else {
    out.note(fmt::format(
        "{} replicas are in quarantine now{}", dropped,
        kept == 0 ? "" : fmt::format(", {} are in use, or were being written: try again in an hour", kept)));
  }
  return kept == 0 && found->silent.empty() ? kOk : kPartly;
}

}  // namespace

const Command kOrphanLs{
    .name = "orphan ls",
    .group = "Backup and recovery",
    .usage = "",
    .summary = "list chunks orphaned by a restore",
    .help =
        "After the master is restored from a backup, the chunks of files written since\n"
        "that backup remain on the servers, but no file refers to them. These orphans are\n"
        "kept for 30 days (orphans_kept). A file larger than 64 MiB has several chunks,\n"
        "with ascending handles.\n"
        "Piped output is tab-separated, with sizes in bytes. Exits with status 7 if a\n"
        "server did not respond.\n"
        "Example: orphan ls",
    .options = {},
    .run = run_ls,
};

const Command kOrphanGet{
    .name = "orphan get",
    .group = "Backup and recovery",
    .usage = "[-f] HANDLE LOCAL",
    .summary = "download an orphan chunk",
    .help =
        "The data is read from the server with the newest version and is verified. Use -\n"
        "as LOCAL for standard output. Use `put` to store the data as a file again.\n"
        "Example: orphan get 00010000000000a1 found.bin",
    .options = {{'f', "force", "", "overwrite LOCAL"}},
    .arguments_min = 2,
    .arguments_max = 2,
    .run = run_get,
    .takes = {Takes::text, Takes::local},
};

const Command kOrphanRm{
    .name = "orphan rm",
    .group = "Backup and recovery",
    .usage = "HANDLE...|--all",
    .summary = "discard orphan chunks",
    .help =
        "The servers move the chunks to quarantine, where `gc restore` can recover them\n"
        "for 3 days. Their space is freed after that.\n"
        "Example: orphan rm --all",
    .options = {{0, "all", "", "discard every chunk that `orphan ls` lists"}},
    .arguments_min = 0,
    .arguments_max = kManyArguments,
    .run = run_rm,
    .takes = {Takes::text},
};

}  // namespace gfs::cli
