#include "client_cli/client/objects/objects.h"

#include "bus/messages/client/inode.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/io/open_file.h"

namespace gfs::client {

namespace {

template <class M>
Task<typename M::Reply> ask_leader(Context& context, M ask, std::string what) {
  return context.master.ask(std::move(ask), std::move(what), context.deadline(), MasterClient::AnswerFrom::master);
}

template <class M>
Task<typename M::Reply> send_change(Context& context, M ask, std::string what) {
  return context.master.change_aside(std::move(ask), std::move(what), context.deadline());
}

std::string object_path(const std::string& top, const std::string& key) { return (top == "/" ? "" : top) + "/" + key; }

Object::Kind object_kind(const bus::InodeRecord& record) {
  if (record.type == FileType::directory) return Object::Kind::directory;
  return record.type == FileType::file && record.special == bus::SpecialFile::none ? Object::Kind::file
                                                                                   : Object::Kind::other;
}

}  // namespace

Task<Object> Objects::look(std::string path, Use use) {
  const bus::MountLook ask{.path = path, .wants = bus::MountLook::kXattrs | bus::MountLook::kOwnXattrs};
  const auto reader = std::make_shared<VersionReader>(filesystem_, path);
  Task<> opening = use ? reader->open(ask, *use) : reader->open_now(ask, VersionReader::Use::attributes);
  Result<> found = co_await std::move(opening).outcome();
  Object object;
  object.key = std::move(path);
  if (!found && (found.error().code == Code::not_found || found.error().code == Code::not_a_directory))
    co_return object;
  co_await std::move(found);
  const bus::MountLook::Reply& reply = reader->found();
  object.kind = object_kind(reply.record);
  object.version = {reply.record.inode, reply.record.ctime_ns};
  object.begin = std::min(reply.record.begin, reply.record.size);
  object.size = object.kind == Object::Kind::file ? reply.record.size - object.begin : 0;
  object.mtime_ms = reply.record.attributes.mtime_ms;
  object.appends = reply.record.appends;
  object.writable = reply.writable;
  object.is_in_snapshot = reply.record.read_only;
  object.is_hard_linked = object.kind == Object::Kind::file && reply.record.links > 1;
  object.epoch = bus::epoch_of(reply.stamp);
  for (const bus::ExtendedAttribute& one : reply.xattrs) {
    if (one.name == bus::kObjectXattr) object.description = one.value;
    if (one.name == bus::kTagsXattr) object.tags = one.value;
    if (one.name == bus::kPublicXattr) object.public_key = one.value;
  }
  if (!use) co_return object;
  object.content = reader;
  if (!object.appends) co_return object;
  const std::uint64_t end = co_await reader->include_unsynced();
  if (end > reply.record.size) object.description.clear();  // so that the ETag depends on the size
  object.size = end - object.begin;
  co_return object;
}

Task<bus::ListObjects::Reply> Objects::list(bus::ListObjects ask) {
  bus::ListObjects::Reply page = co_await ask_leader(parts_.context, ask, "list " + ask.top);
  for (bus::ListObjects::Entry& entry : page.entries) entry.size -= std::min(entry.size, entry.begin);
  co_return page;
}

std::shared_ptr<File> Objects::open(InodeId inode, std::string path, std::uint64_t size) {
  parts_.context.layouts.drop_file(inode);
  FileInfo info{.path = std::move(path), .size = size, .inode = inode};
  return std::make_shared<OpenFile>(parts_.context, parts_.reader, parts_.writer, std::move(info),
                                    OpenFile::For::reading);
}

Task<std::shared_ptr<File>> Objects::begin(std::string path, Duration keep) {
  const bus::BeginFile ask{path, 0, to_ms(keep)};
  const FileInfo info = co_await send_change(parts_.context, ask, "create " + path);
  co_return open_unfinished(info.inode, std::move(path));
}

std::shared_ptr<File> Objects::resume(InodeId inode, std::string path) {
  std::shared_ptr<OpenFile> file = open_unfinished(inode, std::move(path));
  file->expect_holes();
  return file;
}

std::shared_ptr<OpenFile> Objects::open_unfinished(InodeId inode, std::string path) {
  FileInfo info{.path = std::move(path), .inode = inode};
  auto file = std::make_shared<OpenFile>(parts_.context, parts_.reader, parts_.writer, std::move(info),
                                         OpenFile::For::writing_unfinished);
  file->hold_nothing();
  return file;
}

Task<std::uint64_t> Objects::size_of(InodeId inode) {
  co_return (co_await ask_leader(parts_.context, bus::StatInode{inode}, "stat an upload")).size;
}

Task<> Objects::drop(InodeId inode) {
  Result<bus::Done> dropped = co_await send_change(parts_.context, bus::DropFile{inode}, "drop an upload").outcome();
  if (!dropped && dropped.error().code != Code::not_found) co_await fail(std::move(dropped));
}

Task<FileInfo> Objects::commit(bus::CommitFile ask) {
  return send_change(parts_.context, ask, "create " + object_path(ask.top, ask.key));
}

Task<FileInfo> Objects::commit(bus::CommitFile ask, std::shared_ptr<File> file) {
  (void)co_await static_cast<OpenFile&>(*file).force();
  ask.content = bus::CommitFile::Content::unfinished;
  ask.inode = file->info().inode;
  ask.size = file->size();
  co_return co_await commit(std::move(ask));
}

Task<FileInfo> Objects::commit(bus::CommitFile ask, Bytes bytes) {
  if (bytes.empty()) co_return co_await commit(std::move(ask));
  if (std::optional<FileInfo> packed = co_await parts_.packs.store(ask, bytes)) co_return *std::move(packed);
  const std::shared_ptr<File> file = co_await begin(object_path(ask.top, ask.key), 1h);
  Result<> written = co_await file->write(0, std::move(bytes)).outcome();
  Result<FileInfo> made = written ? Result<FileInfo>() : fail(std::move(written));
  if (made) made = co_await commit(std::move(ask), file).outcome();
  if (!made) (void)co_await drop(file->info().inode).outcome();
  co_return std::move(made);
}

Task<> Objects::remove(bus::RemoveFile ask) {
  (void)co_await send_change(parts_.context, ask, "remove " + object_path(ask.top, ask.key));
}

Task<> Objects::prepare_root(std::string root) {
  bus::CommitFile ask{.top = std::move(root), .content = bus::CommitFile::Content::buckets};
  (void)co_await commit(std::move(ask));
}

Task<> Objects::report(bus::ReportGateway ask) {
  (void)co_await ask_leader(parts_.context, std::move(ask), "report to the leader");
}

}  // namespace gfs::client
