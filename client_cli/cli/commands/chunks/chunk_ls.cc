#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

using ListedChunk = bus::ListChunks::Chunk;

Json as_json(const std::string& path, const ListedChunk& chunk) {
  Json members = Json::array();
  for (const bus::ListChunks::Holder& holder : chunk.members) {
    members.push_back({{"server", holder.server.text()},
                       {"address", holder.address},
                       {"state", holder.state},
                       {"version", holder.version.value}});
  }
  Json json{{"path", path},
            {"index", chunk.index},
            {"handle", hex(chunk.handle)},
            {"version", chunk.version.value},
            {"length", chunk.length},
            {"sealed", chunk.sealed},
            {"primary", nullptr},
            {"members", std::move(members)}};
  if (!chunk.primary.nil()) json["primary"] = chunk.primary.text();
  return json;
}

Result<int> run_chunk_ls(Session& session, const Arguments& arguments) {
  Output& out = session.out();
  Result<std::string> path = session.path(arguments[0]);
  if (!path) return fail(std::move(path));
  auto ask = [path = *path](Filesystem& filesystem) { return filesystem.chunks(path); };
  Result<std::vector<ListedChunk>> chunks = session.run<std::vector<ListedChunk>>(ask);
  if (!chunks) return fail(std::move(chunks));
  const ServerNames names(session);
  Table table({">INDEX", "HANDLE", ">VERSION", ">LENGTH", "SEALED", "MEMBERS (* PRIMARY)"});
  for (const ListedChunk& chunk : *chunks) {
    if (out.json()) {
      out.object(as_json(*path, chunk));
      continue;
    }
    std::vector<std::string> members;
    for (const bus::ListChunks::Holder& holder : chunk.members) {
      std::string member = names.in(out.name(holder.address)) + (holder.server == chunk.primary ? "*" : "");
      bool well = holder.state == "ok";
      members.push_back(well ? member
                             : out.colored(Output::Color::warning, fmt::format("{} ({})", member, holder.state)));
    }
    table.add({std::to_string(chunk.index), hex(chunk.handle), std::to_string(chunk.version.value),
               std::to_string(chunk.length), chunk.sealed ? "yes" : "no", fmt::format("{}", fmt::join(members, " "))});
  }
  if (!chunks->empty()) table.print(out);
  return kOk;
}

}  // namespace

const Command kChunkLs{
    .name = "chunk ls",
    .group = "Chunks and leases",
    .usage = "PATH",
    .summary = "list a file's chunks and their servers",
    .help =
        "Chunks that were never written are not listed. They read as zeros.\n"
        "Example: chunk ls /logs/today",
    .options = {},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_chunk_ls,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
