// Admin::Parts: what the calls of Filesystem and Admin share. They are in several files:
//
//   filesystem.cc         files, names, trash, snapshots, events
//   admin.cc              servers, repair, masters, keys
//   filesystem_packs.cc   small files, in packs
//   filesystem_inodes.cc  ctime and extended attributes
#pragma once

#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>

#include "client_cli/client/append/append_claims.h"
#include "client_cli/client/append/appender.h"
#include "client_cli/client/append/unsynced_appends.h"
#include "client_cli/client/cluster/context.h"
#include "client_cli/client/filesystem.h"
#include "client_cli/client/io/chunk_reader.h"
#include "client_cli/client/io/chunk_writer.h"
#include "client_cli/client/io/handles.h"
#include "client_cli/client/io/pack_writer.h"

namespace gfs::client {

class OpenFile;

struct Admin::Parts {
  Parts(Executor& executor, Random& random, bus::Bus& bus, Settings settings)
      : context(executor, random, bus, std::move(settings)), reader(context), writer(context), handles(executor) {}

  // Whether acknowledged bytes may be missing from the master's size: the file's chunks have room for more.
  bool may_be_longer(const FileInfo& info) const {
    return info.type == FileType::file && !info.packed &&
           info.end_address() < info.chunks * context.master.chunk_size();
  }

  std::shared_ptr<FileAppender> appender(const FileInfo& info, const AppendOptions& options) {
    auto made = [&] { return std::make_shared<FileAppender>(context, writer, info, options, appends.of(info)); };
    const bool own_sequences = !options.client.nil() || options.next_sequence != 1;
    if (own_sequences) return made();
    std::weak_ptr<FileAppender>& shared = appenders[{info.inode, options.batch, options.in_flight, options.kind}];
    std::shared_ptr<FileAppender> file = shared.lock();
    if (!file) {
      file = made();
      shared = file;
      std::erase_if(appenders, [](const auto& one) { return one.second.expired(); });
    }
    return file;
  }

  // Adds the acknowledged bytes that the master has not heard of to `info`.
  Task<ChunkReader::End> measure(FileInfo* info, ChunkReader::For purpose, Instant deadline);

  // Looks up the file for open(), and follows links.
  Task<FileInfo> find_file(std::string path, Instant deadline, MasterClient::AnswerFrom from);

  // Stores a begun file in an open pack if all of it is still in memory. nullopt: it needs a chunk of its own.
  Task<std::optional<FileInfo>> finish_in_pack(OpenFile& file, std::string path, Filesystem::Finish how);
  Task<> store_one(Filesystem& filesystem, Filesystem::SmallFile file);
  Task<> store_each(Filesystem& filesystem, const std::vector<Filesystem::SmallFile>& files,
                    const std::vector<std::size_t>& which, std::vector<Result<>>& results);
  Task<bool> name_packed(InodeId pack, const std::vector<Filesystem::SmallFile>& files,
                         const std::vector<std::size_t>& which, std::vector<Result<>>& results);

  // Calls a server in a single attempt with the whole deadline, because verifying a chunk takes time.
  template <class M>
  Task<typename M::Reply> ask_server(bus::Address server, M ask, std::string what) {
    const Instant deadline = context.deadline();
    co_await context.master.connect(std::move(what), deadline);
    bus::Peer to = bus::Peer::at(server);
    bus::CallOptions options{deadline - context.executor.now()};
    Result<typename M::Reply> reply = co_await context.endpoint.call(std::move(to), std::move(ask), options).outcome();
    if (!reply && reply.error().why.empty()) reply.error().why.push_back(reply.error().as_reason(server));
    co_return std::move(reply);
  }

  Context context;
  ChunkReader reader;
  ChunkWriter writer;
  PackWriter packs{context};
  UnsyncedAppends appends{context, writer};
  // The appenders that are shared.
  std::map<std::tuple<InodeId, std::uint64_t, std::size_t, AppendKind>, std::weak_ptr<FileAppender>> appenders;
  AppendClaims claims{context};
  // The requests that end the holds of unfinished reads. It outlives the handles, whose readers add to it.
  const std::shared_ptr<TaskGroup> hold_releases = std::make_shared<TaskGroup>();
  Handles handles;
};

}  // namespace gfs::client
