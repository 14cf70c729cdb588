#include "client_cli/transfer/target/cluster_tree.h"

#include <algorithm>

#include "base/encoding/hash64.h"
#include "base/escape.h"
#include "bus/messages/client/inode.h"
#include "client_cli/client/addresses.h"
#include "client_cli/client/block_sums.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/inode_xattrs.h"
#include "client_cli/client/io/lost_data.h"
#include "client_cli/client/io/open_file.h"
#include "client_cli/client/special_files.h"
#include "client_cli/transfer/local/local_attributes.h"
#include "client_cli/transfer/paths.h"
#include "client_cli/transfer/target/descriptions.h"

namespace gfs::transfer {

namespace {

constexpr Duration kLongPoll = 25s;

// Filesystem::stat() would follow links in the middle of the path, and could answer from a shadow.
template <class Message>
Task<typename Message::Reply> ask_leader(Filesystem& filesystem, Message ask, std::string what) {
  client::Context& context = filesystem.parts().context;
  return context.master.ask(std::move(ask), std::move(what), context.deadline(),
                            client::MasterClient::AnswerFrom::master);
}

}  // namespace

Entry entry_of(std::string name, const bus::FileInfo& info) {
  Node node{std::move(name),
            info.type,
            info.size,
            attributes_of(info),
            info.target,
            info.replicas,
            client::special_text(info.special),
            info.inode};
  node.written_ms = info.written_ms;
  return {std::move(node), info.begin, info.appends, info.packed, info.incomplete, info.xattrs};
}

Task<std::unique_ptr<ClusterFile>> ClusterFile::open(Filesystem& filesystem, std::string path, Positions positions) {
  auto opening = positions == Positions::offsets ? filesystem.open(path, Filesystem::Open::read)
                                                 : client::open_by_address(filesystem, path);
  Result<std::shared_ptr<client::File>> file = co_await std::move(opening).outcome();
  if (file && client::has_lost_end(**file))
    co_await fail(client::lost_data_error(fmt::format("the last chunk of {} is lost", path)));
  // The other side may have the bytes that are missing here.
  if (file && (*file)->in_doubt()) co_await fail(Code::unavailable, "a server that may have more of {} is down", path);
  if (file && (*file)->info().path == path) co_return std::make_unique<ClusterFile>(filesystem, std::move(*file));
  if (file || means_no_entry(file.error().code) || file.error().code == Code::is_a_directory) co_return nullptr;
  // A special file, and a link that loops or that leads out of the key's directory, give other errors.
  if (file.error().code == Code::not_allowed || file.error().code == Code::invalid_argument) {
    bus::Stat ask{path};
    const Result<bus::FileInfo> found = co_await ask_leader(filesystem, std::move(ask), "stat " + path).outcome();
    const bool other_kind = found && (found->type == FileType::link || found->special != bus::SpecialFile::none);
    if (other_kind || (!found && means_no_entry(found.error().code))) co_return nullptr;
  }
  co_return fail(std::move(file));
}

const client::FileMap& ClusterFile::map() const { return static_cast<const client::OpenFile&>(*file_).map(); }

std::uint64_t ClusterFile::rest_of_chunk(std::uint64_t offset, std::uint64_t chunk_size) const {
  const client::FileMap::Run run = map().locate(offset);
  return std::min(run.size, chunk_size - run.offset % chunk_size);
}

Task<Bytes> ClusterFile::read(std::uint64_t offset, std::uint64_t size) {
  const std::uint64_t expected = std::min(size, this->size() - std::min(this->size(), offset));
  Bytes bytes = co_await file_->read(offset, size);
  if (bytes.size() < expected) co_await fail(Code::unavailable, "{} became shorter while it was read", info().path);
  co_return bytes;
}

Task<bool> ClusterFile::wait_for_more(std::uint64_t offset) {
  const std::uint64_t chunk_size = filesystem_.chunk_size(), address = map().locate(offset).offset;
  client::ChunkAt at{info().inode, static_cast<std::uint32_t>(address / chunk_size), info().path};
  return filesystem_.parts().reader.wait_for_more(std::move(at), address % chunk_size, kLongPoll);
}

Task<client::FileMap> ClusterFile::gaps() {
  const bus::MountLook ask{.inode = info().inode, .wants = bus::MountLook::kGaps};
  bus::MountLook::Reply reply = co_await ask_leader(filesystem_, ask, "stat " + info().path);
  co_await client::complete_gaps(&filesystem_.parts().context, &reply);
  co_return client::map_of(chunk_size(), reply);
}

// A chunkserver hashes the blocks. A block is read only if the server has no hash for exactly its part of the range.
Task<std::vector<std::uint64_t>> ClusterFile::hashes(std::uint64_t offset, std::uint64_t size) {
  client::BlockSums sums;
  bool usable = false;
  const std::uint64_t address = map().locate(offset).offset;
  const bool starts_chunk = address % chunk_size() == 0 && size <= rest_of_chunk(offset, chunk_size());
  if (size > kBlock && starts_chunk && !info().packed) {
    sums = co_await client::block_sums(*file_, static_cast<std::uint32_t>(address / chunk_size()), true);
    usable = !sums.packed && sums.hashes.size() == (sums.length + kBlock - 1) / kBlock;
  }
  std::vector<std::uint64_t> all;
  for (std::uint64_t at = 0; at < size; at += kBlock) {
    const std::uint64_t end = std::min(at + kBlock, size);
    if (usable && std::min(at + kBlock, sums.length) == end) {
      all.push_back(sums.hashes[at / kBlock]);
      continue;
    }
    if (usable && at >= sums.length && end - at == kBlock) {
      all.push_back(hash_of_hole());
      continue;
    }
    Bytes bytes = client::zeros(end - at);
    if (!usable || at < sums.length) bytes = co_await read(offset + at, end - at);
    all.push_back(hash64(bytes.data(), bytes.size()));
  }
  co_return all;
}

Task<> ClusterFile::resize(std::uint64_t size) { return static_cast<client::OpenFile&>(*file_).truncate(size); }

Task<> ClusterFile::sync() { return static_cast<client::OpenFile&>(*file_).sync_all(); }

Task<std::optional<Entry>> ClusterTree::find(std::string name) {
  bus::Stat ask{path(name)};
  Result<bus::FileInfo> found = co_await ask_leader(filesystem_, std::move(ask), "stat " + path(name)).outcome();
  if (found) co_return entry_of(std::move(name), *found);
  if (means_no_entry(found.error().code)) co_return std::nullopt;
  co_return fail(std::move(found));
}

Task<Page> ClusterTree::list(std::string directory, std::string after) {
  const std::string prefix = directory.empty() || directory.ends_with('/') ? directory : directory + "/";
  const bus::ListTree::Reply reply =
      co_await filesystem_.tree_page(path(directory), after.empty() ? "" : after.substr(prefix.size()));
  Page page;
  if (!reply.next.empty()) page.next = prefix + reply.next;
  for (const bus::ListTree::Entry& entry : reply.entries) {
    const std::string_view name = below(path(directory), entry.info.path);
    if (!stays_below(name)) {
      co_await fail(Code::malformed, "the master gave a name outside of the directory: {}",
                    escape_for_terminal(entry.info.path));
    }
    page.entries.push_back(entry_of(prefix + std::string(name), entry.info));
  }
  co_return page;
}

Task<std::uint64_t> ClusterTree::count_files(std::string directory) {
  co_return (co_await filesystem_.usage(path(directory))).front().files;
}

Task<Xattrs> ClusterTree::xattrs(std::string name) {
  co_return copied_xattrs(co_await client::look_at_xattrs(filesystem_, path(name)));
}

Task<std::string> ClusterTree::path_of_file(InodeId inode) {
  const bus::StatInode ask{inode};
  Result<bus::FileInfo> found = co_await ask_leader(filesystem_, ask, "stat a renamed file").outcome();
  if (found) co_return std::move(found->path);
  if (client::is_temporary(found.error().code)) co_await fail(std::move(found));
  co_return std::string();
}

Task<bus::EventPosition> ClusterTree::position() {
  bus::ReadEvents ask{.from = bus::ReadFrom::now, .wait_ms = 0};
  ask.filter.path = top_;
  const bus::ReadEvents::Reply reply = co_await filesystem_.read_events(std::move(ask));
  co_return reply.next;
}

std::string ClusterTree::path(std::string_view name) const {
  return top_.empty() ? std::string(name) : join(top_, name);
}

}  // namespace gfs::transfer
