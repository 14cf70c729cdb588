#include <algorithm>
#include <utility>

#include "base/encoding/packing.h"
#include "base/mutant.h"
#include "client_cli/client/cluster/links.h"
#include "client_cli/client/cluster/long_poll.h"
#include "client_cli/client/cluster/trees.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/io/open_file.h"
#include "client_cli/client/snapshots.h"
#include "client_cli/client/special_files.h"

namespace gfs::client {

namespace {

constexpr MasterClient::AnswerFrom kMaster = MasterClient::AnswerFrom::master;
constexpr Duration kSnapshotTime = 15s;  // of one try: the master gives the writers it halts 10 s
constexpr Duration kSnapshotWait = 3s;   // between two reports that a large snapshot is in progress
constexpr std::uint32_t kEventsMax = (1 << 20) + (64 << 10);  // bytes in one answer

// After an attempt without an answer, the code says only that the creation may have happened.
bool finds_it_existing(const Error& error) {
  return error.code == Code::already_exists || (!error.why.empty() && error.why.back().code == Code::already_exists);
}

// A worker may remove a file between its lookup and its claim.
Task<bool> claim_unless_removed(WriteClaim* claim) {
  Result<> claimed = co_await claim->open().outcome();
  if (claimed || claimed.error().code == Code::not_found) co_return claimed.has_value();
  co_return fail(std::move(claimed));
}

}  // namespace

Filesystem::Filesystem(Executor& executor, Random& random, bus::Bus& bus, Settings settings)
    : Admin(std::make_unique<Parts>(executor, random, bus, std::move(settings))) {}

Filesystem::~Filesystem() = default;

Executor& Filesystem::executor() { return parts_->context.executor; }

RequestId Filesystem::last_request() const { return parts_->context.master.last_request(); }

Task<FileInfo> Admin::Parts::find_file(std::string path, Instant deadline, MasterClient::AnswerFrom from) {
  bus::Stat ask{path};
  FileInfo info = co_await ask_about_path(context.master, std::move(ask), "open " + path, deadline, from);
  if (info.type == FileType::link) {
    bus::Stat behind{co_await without_links(context.master, path, LastLink::followed, deadline, from)};
    info = co_await context.master.ask(std::move(behind), "open " + path, deadline, from);
  }
  if (info.type != FileType::file) co_await fail(Code::is_a_directory, "open {}: it is a directory", path);
  co_await refuse_special(info);
  co_return info;
}

Task<ChunkReader::End> Admin::Parts::measure(FileInfo* info, ChunkReader::For purpose, Instant deadline) {
  if (!may_be_longer(*info)) co_return ChunkReader::End{};
  const ChunkReader::End end = co_await reader.find_end(info->inode, info->path, info->chunks, purpose, deadline);
  info->size = end.offset();
  info->gaps = end.gaps;
  co_return end;
}

Task<std::shared_ptr<File>> Filesystem::open(std::string path, Open how, std::uint32_t replicas) {
  Instant deadline = parts_->context.deadline();
  std::optional<FileInfo> info;
  OpenFile::For purpose_of_file = how == Open::read ? OpenFile::For::reading : OpenFile::For::writing;
  if (how == Open::create || how == Open::create_new) {
    bus::CreateFile ask{path, replicas};
    Result<FileInfo> created =
        co_await change_path(parts_->context.master, std::move(ask), "create " + path, deadline).outcome();
    if (created) {
      info = std::move(*created);
      purpose_of_file = OpenFile::For::writing_new;
    } else if (how == Open::create_new || !finds_it_existing(created.error())) {
      co_await fail(std::move(created));
    }
  }
  // A file is opened for writing only by the master's answer, not by a shadow's.
  if (!info)
    info = co_await parts_->find_file(path, deadline, how == Open::read ? MasterClient::AnswerFrom::any : kMaster);
  parts_->context.layouts.drop_file(info->inode);  // an open file shows everything acknowledged before open()
  const ChunkReader::For purpose = how == Open::read ? ChunkReader::For::reading : ChunkReader::For::writing;
  const ChunkReader::End end = co_await parts_->measure(&*info, purpose, deadline);
  FileMap map(chunk_size(), {}, info->begin, 0);
  if (info->gaps > 0) map = co_await load_map(&parts_->context, info->inode, info->path);
  auto file = std::make_shared<OpenFile>(parts_->context, parts_->reader, parts_->writer, std::move(*info),
                                         purpose_of_file, end, std::move(map));
  if (how != Open::read && file->info().watched && !co_await claim_unless_removed(&file->claim()))
    co_return co_await open(std::move(path), how, replicas);
  co_return parts_->handles.give(std::move(file));
}

Task<std::shared_ptr<File>> Filesystem::begin_file(std::string path, std::uint32_t replicas) {
  bus::BeginFile ask{path, replicas};
  FileInfo info =
      co_await change_path(parts_->context.master, std::move(ask), "create " + path, parts_->context.deadline());
  info.path = std::move(path);
  auto file = std::make_shared<OpenFile>(parts_->context, parts_->reader, parts_->writer, std::move(info),
                                         OpenFile::For::writing_unfinished);
  if (replicas > 0) file->hold_nothing();
  co_return parts_->handles.give(std::move(file));
}

namespace {

// The outcome of a file's move to `path`. If the file is gone, an earlier call may have moved it without an answer.
Task<FileInfo> or_done_before(Filesystem& fs, Result<FileInfo> moved, InodeId inode, std::string path) {
  if (!moved && moved.error().code == Code::not_found) {
    Result<FileInfo> there = co_await fs.stat_at_master(std::move(path)).outcome();
    if (there && there->inode == inode) co_return std::move(there);
  }
  co_return std::move(moved);
}

}  // namespace

Task<FileInfo> Filesystem::finish_file(std::shared_ptr<File> file, std::string path, Finish how) {
  auto* const open = dynamic_cast<OpenFile*>(file.get());
  if (open == nullptr || open->purpose() != OpenFile::For::writing_unfinished)
    co_await fail(Code::invalid_argument, "{}: begin_file() did not give this file", path);
  MasterClient& master = parts_->context.master;
  Result<std::optional<FileInfo>> packed = co_await parts_->finish_in_pack(*open, path, how).outcome();
  if (!packed || *packed) {
    Result<FileInfo> stored = packed ? Result<FileInfo>(std::move(**packed)) : fail(std::move(packed).error());
    stored = co_await or_done_before(*this, std::move(stored), open->info().inode, path).outcome();
    if (stored) open->finished({});
    co_return std::move(stored);
  }
  const OpenFile::Forced forced = co_await open->force();
  bus::FinishFile ask{open->info().inode, path, std::max(forced.size, open->size()), how.replace, how.attributes};
  Result<FileInfo> finished =
      co_await change_path(master, std::move(ask), "finish " + path, parts_->context.deadline()).outcome();
  finished = co_await or_done_before(*this, std::move(finished), open->info().inode, path).outcome();
  if (finished) open->finished(forced);
  co_return std::move(finished);
}

Task<> Filesystem::drop_file(std::shared_ptr<File> file) {
  bus::DropFile ask{file->info().inode};
  std::string what = "drop " + file->info().path;
  auto* const open = dynamic_cast<OpenFile*>(file.get());
  if (open != nullptr) open->finished({});
  Result<bus::Done> dropped =
      co_await parts_->context.master.change_aside(std::move(ask), std::move(what), parts_->context.deadline())
          .outcome();
  if (!dropped && dropped.error().code != Code::not_found) co_await fail(std::move(dropped));
}

Task<FileInfo> Filesystem::make_link(std::string path, std::string target, Finish how) {
  bus::MakeLink ask{path, std::move(target), how.replace, how.attributes};
  co_return co_await change_path(parts_->context.master, std::move(ask), "make link " + path,
                                 parts_->context.deadline());
}

Task<FileInfo> Filesystem::set_attributes(std::string path, bus::Attributes attributes) {
  bus::SetAttributes ask{path, attributes};
  co_return co_await change_path(parts_->context.master, std::move(ask), "set the attributes of " + path,
                                 parts_->context.deadline());
}

Task<std::shared_ptr<Appender>> Filesystem::open_appender(std::string path, AppendOptions options) {
  if (options.repeats_to > 0 && options.asked_ms <= 0 && !parts_->context.jobs.can_date(options.client)) {
    co_await fail(Code::invalid_argument,
                  "append to {}: pass `since`, a time before the first attempt, or a late retry could be stored twice. "
                  "Only the id of a job that this client is working on needs none",
                  path);
  }
  co_await parts_->appends.make_room();
  MasterClient& master = parts_->context.master;
  Instant deadline = parts_->context.deadline();
  Result<FileInfo> info = co_await parts_->find_file(path, deadline, kMaster).outcome();
  // Others may create it first, and remove or rename it again.
  while (!info && info.error().code == Code::not_found) {
    std::string real = co_await without_links(master, path, LastLink::followed, deadline, kMaster);
    bus::CreateFile create{std::move(real), options.replicas};
    info = co_await master.change_aside(std::move(create), "create " + path, deadline).outcome();
    if (info || !finds_it_existing(info.error())) break;
    info = co_await parts_->find_file(path, deadline, kMaster).outcome();
  }
  if (!info) co_await fail(std::move(info));
  std::shared_ptr<WriteClaim> claim = info->watched ? parts_->claims.of(*info) : nullptr;
  if (claim && !co_await claim_unless_removed(claim.get())) co_return co_await open_appender(std::move(path), options);
  const auto find = [parts = parts_.get(), options](const FileInfo& file, AppendKind kind) {
    AppendOptions of_kind = options;
    of_kind.kind = kind;
    return parts->appender(file, of_kind);
  };
  co_return parts_->handles.give(
      std::make_shared<OpenAppender>(find, options.kind, std::move(*info), std::move(claim)));
}

// Only the last chunk can have unsynced records, because a chunk is synced when it is sealed.
Task<> Filesystem::sync_appends(std::string path) {
  const FileInfo info = co_await parts_->find_file(std::move(path), parts_->context.deadline(), kMaster);
  if (info.chunks > 0 && !info.packed) {
    const ChunkAt last{info.inode, info.chunks - 1, info.path};
    const std::optional<bus::ChunkLayout> layout = co_await parts_->writer.look(last, parts_->context.deadline());
    if (layout && !layout->sealed) parts_->appends.of(info)->note_chunk(last.index, layout->handle);
  }
  co_await parts_->appends.sync_path(info);
}

Task<FileInfo> Filesystem::create(std::string path, std::uint32_t replicas) {
  bus::CreateFile ask{path, replicas, true};
  co_return co_await change_path(parts_->context.master, std::move(ask), "create " + path, parts_->context.deadline());
}

Task<FileInfo> Filesystem::make_directory(std::string path, bool parents) {
  bus::MakeDirectory ask{path, parents};
  co_return co_await change_path(parts_->context.master, std::move(ask), "make directory " + path,
                                 parts_->context.deadline());
}

Task<FileInfo> Filesystem::stat(std::string path) {
  Instant deadline = parts_->context.deadline();
  bus::Stat ask{path};
  FileInfo info = co_await ask_about_path(parts_->context.master, std::move(ask), "stat " + path, deadline);
  (void)co_await parts_->measure(&info, ChunkReader::For::stat, deadline);
  co_return info;
}

Task<FileInfo> Filesystem::stat_at_master(std::string path) {
  bus::Stat ask{path};
  co_return co_await ask_about_path(parts_->context.master, std::move(ask), "stat " + path, parts_->context.deadline(),
                                    MasterClient::AnswerFrom::master);
}

Task<std::string> Filesystem::real_path(std::string path, bool for_change) {
  MasterClient& master = parts_->context.master;
  const Instant deadline = parts_->context.deadline();
  const MasterClient::AnswerFrom from = for_change ? kMaster : MasterClient::AnswerFrom::any;
  bus::Stat ask{path};
  Result<FileInfo> found = co_await master.ask(std::move(ask), "stat " + path, deadline, from).outcome();
  // The master reports a link in the middle of a path as not_a_directory.
  if (found ? found->type != FileType::link : found.error().code == Code::not_found) co_return path;
  if (!found && found.error().code != Code::not_a_directory) co_await fail(std::move(found));
  co_return co_await without_links(master, std::move(path), LastLink::followed, deadline, from);
}

Task<bool> Filesystem::exists(std::string path) {
  bus::Exists ask{path};
  bus::Exists::Reply reply =
      co_await parts_->context.master.ask(std::move(ask), "exists " + path, parts_->context.deadline());
  co_return reply.exists;
}

Task<bus::List::Reply> Filesystem::list_page(std::string path, std::string after, std::uint32_t limit) {
  bus::List ask{path, std::move(after), limit};
  co_return co_await ask_about_path(parts_->context.master, std::move(ask), "list " + path, parts_->context.deadline());
}

Task<std::vector<FileInfo>> Filesystem::list(std::string path) {
  std::vector<FileInfo> all;
  std::string after;
  while (true) {
    bus::List::Reply page = co_await list_page(path, after);
    const bool is_link =
        page.entries.size() == 1 && page.entries.front().type == FileType::link && page.entries.front().path == path;
    if (is_link) {
      path = co_await without_links(parts_->context.master, path, LastLink::followed, parts_->context.deadline(),
                                    MasterClient::AnswerFrom::any);
      continue;
    }
    std::ranges::move(page.entries, std::back_inserter(all));
    if (!page.more || page.entries.empty()) co_return all;
    std::string last = all.back().path;
    std::string name = last.substr(last.rfind('/') + 1);
    if (name <= after) co_await fail(Code::malformed, "list {}: the master's pages are not in order at {}", path, last);
    after = std::move(name);
  }
}

Task<bus::ListTree::Reply> Filesystem::tree_page(std::string path, std::string after) {
  return client::tree_page(parts_->context, std::move(path), std::move(after));
}

Task<std::vector<DirectoryUsage>> Filesystem::usage(std::string path, bool below) {
  return tree_usage(parts_->context, std::move(path), below);
}

Task<FileInfo> Filesystem::rename(std::string source, std::string target, bool replace) {
  std::string what = "rename " + source + " to " + target;
  MasterClient& master = parts_->context.master;
  const Instant deadline = parts_->context.deadline();
  bus::Rename ask{source, target, replace};
  Result<FileInfo> moved = co_await master.change(ask, what, deadline).outcome();
  if (moved || moved.error().code != Code::not_a_directory) co_return std::move(moved);
  // As change_path(), but for two paths.
  const std::uint64_t index = master.last_index();
  ask.source = co_await without_links(master, source, LastLink::kept, deadline, kMaster);
  ask.target = co_await without_links(master, target, LastLink::kept, deadline, kMaster);
  if (ask.source == source && ask.target == target) {
    master.return_to_index(index);
    co_return std::move(moved);
  }
  co_return co_await master.change(std::move(ask), std::move(what), deadline);
}

Task<bus::Remove::Reply> Filesystem::remove(std::string path, bool recursive) {
  bus::Remove ask{path, recursive, false};
  co_return co_await change_path(parts_->context.master, std::move(ask), "remove " + path, parts_->context.deadline());
}

Task<bus::Remove::Reply> Filesystem::remove_now(std::string path, bool recursive) {
  bus::Remove ask{path, recursive, true};
  co_return co_await change_path(parts_->context.master, std::move(ask), "remove " + path, parts_->context.deadline());
}

Task<bus::ListTrash::Reply> Filesystem::trash_page(bus::ListTrash::Item after, bool for_change, bool undeleted) {
  bus::ListTrash ask{.after_ms = after.until_ms, .after = after.item, .undeleted = undeleted};
  co_return co_await parts_->context.master.ask(
      std::move(ask), "list the trash", parts_->context.deadline(),
      for_change ? MasterClient::AnswerFrom::master : MasterClient::AnswerFrom::any);
}

Task<FileInfo> Filesystem::restore_trash(InodeId item, std::string path, bool parents, bool puts_back) {
  bus::RestoreTrash ask{item, path, parents, puts_back};
  co_return co_await parts_->context.master.change(std::move(ask), "restore " + path, parts_->context.deadline());
}

Task<std::uint64_t> Filesystem::purge_trash(std::vector<InodeId> items) {
  bus::PurgeTrash ask{std::move(items)};
  bus::PurgeTrash::Reply reply =
      co_await parts_->context.master.change(std::move(ask), "purge the trash", parts_->context.deadline());
  co_return reply.items;
}

Task<bus::CreateSnapshot::Reply> Filesystem::create_snapshot(std::string source, std::string target) {
  return client::create_snapshot(*this, {std::move(source), std::move(target)});
}

Task<bus::CreateSnapshot::Reply> create_snapshot(Filesystem& filesystem, bus::CreateSnapshot ask) {
  Context& context = filesystem.parts().context;
  std::string what = "snapshot of " + ask.source + " as " + ask.target;
  MasterClient& master = context.master;
  Instant deadline = context.deadline();
  const Duration wait = std::clamp<Duration>((deadline - context.executor.now()) / 3, 100ms, kSnapshotWait);
  ask.wait_ms = static_cast<std::uint32_t>(to_ms(wait));
  Task<bus::CreateSnapshot::Reply> first = master.change(ask, what, deadline, kSnapshotTime);
  const RequestId request = master.last_request();
  Instant asked = context.executor.now();
  Result<bus::CreateSnapshot::Reply> reply = co_await std::move(first).outcome();
  while (reply && reply->pending) {
    // The time in which the master made progress does not count against the deadline.
    deadline += std::min(context.executor.now() - asked, 2 * wait);
    asked = context.executor.now();
    reply = co_await master.change_again(ask, what, deadline, request, kSnapshotTime).outcome();
    // The master continues without its client, so the snapshot may still appear.
    if (!reply && master_may_recover(reply.error().code)) reply.error().code = Code::deadline;
  }
  co_return std::move(reply);
}

Task<> lock_snapshots(Filesystem& filesystem, bus::LockSnapshots ask) {
  Context& context = filesystem.parts().context;
  (void)co_await context.master.change_aside(ask, ask.locked ? "lock" : "unlock", context.deadline());
}

Task<bus::ListSnapshots::Reply> Filesystem::snapshots_page(std::string after) {
  bus::ListSnapshots ask{std::move(after)};
  co_return co_await parts_->context.master.ask(std::move(ask), "list snapshots", parts_->context.deadline());
}

Task<std::vector<bus::ListSnapshots::Snapshot>> Filesystem::snapshots() {
  std::vector<bus::ListSnapshots::Snapshot> all;
  std::string after;
  while (true) {
    bus::ListSnapshots::Reply page = co_await snapshots_page(after);
    std::ranges::move(page.snapshots, std::back_inserter(all));
    if (!page.more || page.snapshots.empty()) co_return all;
    if (all.back().name <= after) co_await fail(Code::malformed, "snapshots: the master's pages are not in order");
    after = all.back().name;
  }
}

Task<bus::RemoveSnapshot::Reply> Filesystem::remove_snapshot(std::string name) {
  bus::RemoveSnapshot ask{name};
  co_return co_await parts_->context.master.change(std::move(ask), "remove snapshot " + name,
                                                   parts_->context.deadline());
}

Task<bus::CompareTrees::Reply> Filesystem::compare_page(std::string left, std::string right, std::string after) {
  std::string what = "compare " + left + " with " + right;
  bus::CompareTrees ask{std::move(left), std::move(right), std::move(after)};
  co_return co_await parts_->context.master.ask(std::move(ask), std::move(what), parts_->context.deadline());
}

Task<> Filesystem::set_directory_policy(std::string path, bus::Policy policy) {
  bus::SetDirectoryPolicy ask{path, policy};
  (void)co_await change_path(parts_->context.master, std::move(ask), "set the policy of " + path,
                             parts_->context.deadline());
}

Task<FileInfo> Filesystem::set_retention(bus::SetRetention ask) {
  std::string what = "set the policy of " + ask.path;
  co_return co_await change_path(parts_->context.master, std::move(ask), std::move(what), parts_->context.deadline());
}

Task<bus::SetExpiry::Reply> Filesystem::set_expiry(bus::SetExpiry ask) {
  std::string what = "set the policy of " + ask.path;
  co_return co_await change_path(parts_->context.master, std::move(ask), std::move(what), parts_->context.deadline());
}

Task<bus::GetPolicy::Reply> Filesystem::policy(std::string path) {
  bus::GetPolicy ask{path};
  bus::GetPolicy::Reply reply =
      co_await ask_about_path(parts_->context.master, std::move(ask), "policy of " + path, parts_->context.deadline());
  reply.begin -= std::exchange(reply.expired_gaps, 0);
  co_return reply;
}

Task<FileInfo> Filesystem::set_replicas(std::string path, std::uint32_t replicas) {
  bus::SetReplicas ask{path, replicas};
  co_return co_await change_path(parts_->context.master, std::move(ask), "set the replicas of " + path,
                                 parts_->context.deadline());
}

Task<FileInfo> Filesystem::truncate(std::string path, std::uint64_t size) {
  bus::Truncate ask{.path = path, .size = size, .gapless = !MUTANT("truncate_takes_address")};
  FileInfo info =
      co_await change_path(parts_->context.master, std::move(ask), "truncate " + path, parts_->context.deadline());
  parts_->context.layouts.drop_file(info.inode);
  co_return info;
}

Task<FileInfo> Filesystem::set_ack(std::string path, bus::AckMode ack) {
  bus::SetPolicy ask{path, ack};
  co_return co_await change_path(parts_->context.master, std::move(ask), "set the policy of " + path,
                                 parts_->context.deadline());
}

Task<bus::ReadEvents::Reply> Filesystem::read_events(bus::ReadEvents ask) {
  ask.lz4 = true;
  bus::ReadEvents::Reply reply = co_await long_poll(parts_->context, std::move(ask), "read events");
  if (reply.unpacked == 0) co_return reply;
  if (reply.unpacked > kEventsMax)
    co_await fail(Code::malformed, "the master sent {} bytes of compressed events", reply.unpacked);
  reply.payload = co_await unpack(reply.payload, std::exchange(reply.unpacked, 0));
  co_return reply;
}

Task<bus::SetCursor::Reply> Filesystem::set_cursor(bus::SetCursor ask) {
  const std::uint64_t losses = parts_->appends.losses();
  if (!MUTANT("event_done_before_sync")) co_await parts_->appends.sync_all();
  while (true) {
    co_await parts_->appends.check(losses);
    ask.epoch = parts_->appends.epoch();
    Result<bus::SetCursor::Reply> set =
        co_await parts_->context.master.change(ask, "set cursor " + ask.name, parts_->context.deadline()).outcome();
    if (set || !co_await parts_->appends.check_restore(set.error(), ask.epoch)) co_return std::move(set);
  }
}

Task<> Filesystem::remove_cursor(std::string name) {
  std::string what = "remove cursor " + name;
  bus::RemoveCursor ask{std::move(name)};
  co_await parts_->context.master.change(std::move(ask), std::move(what), parts_->context.deadline());
}

Task<> Filesystem::set_expected(bus::SetExpected ask) {
  std::string what = "set the policy of " + ask.path;
  (void)co_await change_path(parts_->context.master, std::move(ask), std::move(what), parts_->context.deadline());
}

Task<bus::ListCursors::Reply> Filesystem::cursors_with_lags() {
  const bus::ListCursors ask{.with_lags = true};
  co_return co_await parts_->context.master.ask(ask, "list cursors", parts_->context.deadline(),
                                                MasterClient::AnswerFrom::master);
}

Task<bus::ListCursors::Reply> Filesystem::cursors() {
  co_return co_await parts_->context.master.ask(bus::ListCursors{}, "list cursors", parts_->context.deadline(),
                                                MasterClient::AnswerFrom::master);
}

Task<bus::TakeRecords::Reply> Filesystem::take_records(bus::TakeRecords ask) {
  co_return co_await parts_->context.master.change_aside(std::move(ask), "take records", parts_->context.deadline());
}

Task<bus::ListGroups::Reply> Filesystem::groups() {
  const bus::ListGroups ask;
  bus::ListGroups::Reply reply =
      co_await parts_->context.master.ask(ask, "list groups", parts_->context.deadline(), kMaster);
  for (bus::ListGroups::Group& group : reply.groups) group.frontier -= std::exchange(group.gaps, 0);
  co_return reply;
}

Task<> Filesystem::remove_group(InodeId file, std::string group) {
  std::string what = "remove group " + group;
  bus::RemoveGroup ask{file, std::move(group)};
  co_await parts_->context.master.change(std::move(ask), std::move(what), parts_->context.deadline());
}

ClientId Filesystem::new_client() { return ClientId::random(parts_->context.random); }

void Filesystem::use_request(RequestId request) { parts_->context.master.use_request(request); }

Task<> Filesystem::close_client() {
  MasterClient& master = parts_->context.master;
  if (!master.used()) co_return;  // the master never heard of this client
  bus::CloseClient ask{master.client()};
  co_await master.change_aside(std::move(ask), "close this client", parts_->context.deadline());
}

std::uint64_t Filesystem::chunk_size() const { return parts_->context.master.chunk_size(); }

bool Filesystem::master_silent() const { return parts_->context.master.silent(); }

std::optional<Staleness> Filesystem::take_staleness() { return parts_->context.master.take_staleness(); }

ClusterId Filesystem::cluster() const { return parts_->context.endpoint.cluster(); }

std::uint64_t Filesystem::last_index() const { return parts_->context.master.last_index(); }

}  // namespace gfs::client
