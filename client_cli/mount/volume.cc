#include <sys/stat.h>

#include <utility>

#include "bus/files/database_files.h"
#include "client_cli/mount/files/open_report.h"
#include "client_cli/mount/status.h"
#include "client_cli/mount/volume_parts.h"

namespace gfs::mount {

namespace {

constexpr std::size_t kNameMax = 255;
constexpr Duration kTemporaryAge = 1min;  // a younger file of this mount skips the trash
constexpr Duration kGlanceTime = 500ms;
constexpr Duration kPartialSpaceTime = 5s, kPartialSpacePause = 100ms;

MountStep step_of(MountStep::Kind kind, DirectoryEntry entry) {
  MountStep step;
  step.kind = kind;
  step.entry = std::move(entry);
  return step;
}

Task<> open_session(Invalidator* invalidator, Session* session, Executor* executor) {
  while (!co_await invalidator->root_found().outcome()) co_await executor->sleep(1s);
  if (!session->is_reader()) co_await session->open();
}

Task<> wait_for(Future<void> done) { co_await std::move(done); }

}  // namespace

Volume::Parts::Parts(Executor& executor, Random& random, bus::Bus& bus, Kernel& its_kernel, Settings given)
    : settings(std::move(given)),
      kernel(executor, its_kernel),
      connection(executor, random, bus, settings.client),
      nodes(executor, kernel, settings.nodes_max),
      session(connection, *this, {.host = settings.host, .mountpoint = settings.mountpoint, .path = settings.path}),
      services{connection, session, nodes, kernel, WriteBudget(settings.unsent_max)},
      files(services),
      invalidator(services, files, settings.path) {
  services.catch_up = [this] { return invalidator.catch_up(); };
  services.flush_all = [this] { files.each([](OpenFiles::Shared& shared) { shared.file.flush_within({}); }); };
  services.commit_written = [this](std::uint64_t after) { return detached(group, files.commit_written(after)); };
  services.update_sizes = [this](InodeId locked, ThreadId holder) {
    return detached(group, sizes.update_for_lock(locked, holder));
  };
  services.note_change = [this](InodeId inode) { sizes.note_change(*files.find(inode)); };
  group.spawn(invalidator.run());
  group.spawn(report_open_files(&services, &files));
  group.spawn(open_session(&invalidator, &session, &executor));
}

Task<Node*> Volume::Parts::node(NodeId id) {
  if (nodes.root().value == 0) co_await invalidator.root_found();
  Node* found = nodes.find(id);
  if (found == nullptr) co_await fail(Code::stale_version, "inode {} has not been looked up", InodeId{id});
  co_return found;
}

Task<DirectoryEntry> Volume::Parts::name_in(NodeId directory, std::string name) {
  if (name.size() > kNameMax) co_await fail(Code::too_large, "a name has at most {} bytes", kNameMax);
  co_return DirectoryEntry{(co_await node(directory))->record.inode, std::move(name)};
}

Task<bus::MountLook::Reply> Volume::Parts::look(Node* node, std::uint32_t wants) {
  bus::MountLook ask{.inode = node->record.inode, .wants = wants};
  Result<bus::MountLook::Reply> reply = co_await connection.ask(std::move(ask)).outcome();
  if (!reply) co_await fail(as_stale(std::move(reply).error()));
  nodes.update(reply->record, reply->stamp);
  co_return std::move(reply);
}

Status Volume::Parts::status_of(const Node& node) const {
  InodeRecord record = node.record;
  Duration valid = nodes.fresh_for(node);
  record.size = without_hidden(record.size, record);
  record.holes = without_hidden(record.holes, record);
  if (node.has_counted_holes()) record.holes += node.holes->bytes;
  if (const std::shared_ptr<OpenFiles::Shared> shared = files.find(record.inode)) {
    shared->file.show_in(record);
    if (shared->needs_measuring()) {
      valid = std::min(valid, shared->file.view().measured_for());
    } else if (!shared->file.clean()) {
      valid = std::min(valid, FileView::kMeasuredTime);  // it needs measuring after its next sync
    }
    if (shared->has_unreported_failure()) valid = {};  // the writer's fstat() must reach this mount
  }
  return mount::status_of(node.id, record, settings.owner, valid);
}

Status Volume::Parts::show(Node& node, ThreadId thread) {
  Status status = status_of(node);
  if (!S_ISREG(status.mode)) return status;
  if (const std::uint32_t bits = set_id_bits(status.mode); bits != 0) {
    const std::shared_ptr<OpenFiles::Shared> shared = files.find(node.record.inode);
    if (shared && shared->hides_set_id) {
      status.mode &= ~bits;
    } else {
      node.shown_set_id = true;
    }
  }
  kernel.show(node, status, thread);
  return status;
}

Result<> Volume::Parts::check_writable() const {
  if (settings.read_only) return fail(Code::read_only, "this mount is read-only");
  return {};
}

Task<Entry> Volume::Parts::add_name(MountStep step) {
  co_await check_writable();
  co_await files.check_not_fenced(step.entry);
  const DirectoryEntry name = step.entry;
  const bool creates = step.kind == MountStep::Kind::create;
  const Stamp last_event = nodes.last_event();
  const Session::Applied applied = co_await session.submit(std::move(step));
  if (applied.record.inode.value == 0)
    co_await fail(Code::not_found, "{} was deleted as soon as it existed", name.name);
  Node& named = nodes.add(name, applied.record, applied.stamp);
  if (creates) named.created = connection.now();
  co_return Entry{show(named), nodes.had_event(name.directory, last_event) ? Duration::zero() : kCacheTime};
}

Task<std::uint32_t> Volume::Parts::commit_for_new_name(InodeId inode) {
  const std::shared_ptr<OpenFiles::Shared> shared = files.find(inode);
  if (shared) {
    co_await shared->file.commit(File::Commit::all);
    co_await detached(group, OpenFiles::announce_if_closed(shared));
  }
  co_return shared && shared->file.incomplete() ? MountStep::kUnfinished : MountStep::kFinished;
}

void Volume::Parts::describe_victim(const DirectoryEntry& name, MountStep& step) {
  const Node* victim = nodes.find(name);
  if (victim == nullptr) return;
  step.inode = victim->record.inode;
  const auto is_temporary = [this](const Node& node) {
    return node.created && connection.now() - *node.created < kTemporaryAge;
  };
  // A young journal has commits of its old database, unless the program that has the database open removes it.
  if (const auto main = main_file_of(name.name); main && is_copied_companion(name.name)) {
    const Node* database = nodes.find({name.directory, *main});
    const bool may_have_gone_first = database == nullptr && !name.name.ends_with(".wal");  // that suffix has many uses
    if (may_have_gone_first || (database != nullptr && !is_temporary(*database) && !files.find(database->record.inode)))
      return;
  }
  if (is_temporary(*victim)) step.flags |= MountStep::kTemporary;
}

Task<> Volume::Parts::glance_at_root() {
  if (!root_asked) {
    root_asked = connection.now();
    group.spawn(refresh_root(), [this](const Result<>&) {
      root_asked.reset();
      root_refreshed.tell();
    });
  }
  const Instant until = root_asked.value_or(Instant{}) + kGlanceTime;
  if (connection.now() >= until) co_return;
  (void)co_await with_deadline(connection.executor(), until, "the root", wait_for(root_refreshed.wait())).outcome();
}

Task<> Volume::Parts::refresh_root() {
  space = (co_await look(co_await node(kRootNode), bus::MountLook::kSpace)).space;
}

void Volume::Parts::step_applied(const MountStep& step, const Session::Applied& applied, bool awaited) {
  invalidator.step_applied(step, applied, awaited);
}

void Volume::Parts::fill_in(bus::MountCounters& counters) const {
  counters.unsent_bytes = services.budget.used();
  counters.open_files = files.size();
  counters.inodes = nodes.size();
}

Volume::Volume(Executor& executor, Random& random, bus::Bus& bus, Kernel& kernel, Settings settings)
    : parts_(std::make_unique<Parts>(executor, random, bus, kernel, std::move(settings))) {}

Volume::~Volume() = default;

Task<std::string> Volume::connected() {
  co_await parts_->invalidator.root_found();
  if (parts_->session.is_reader()) co_return std::string("the key has the role reader");
  const Result<> opened = co_await parts_->session.open().outcome();
  if (!opened && opened.error().code == Code::read_only) co_return opened.error().message;
  co_await Result<>(opened);
  co_return std::string();
}

std::string Volume::trouble() const { return parts_->connection.trouble(); }

Task<std::string> Volume::find_trouble() {
  if (!trouble().empty()) co_return trouble();
  Connection& connection = parts_->connection;
  const Result<> greeted = co_await connection.context.master.connect("connect", connection.now() + 1s).outcome();
  if (greeted) co_return std::string();
  co_return greeted.error().text();
}

bool Volume::is_cut_off() const { return !trouble().empty() || parts_->connection.context.master.silent(); }

void Volume::note_stopping() { parts_->files.note_stopping(); }

Task<> Volume::close(Ending ending) {
  const Result<> committed = co_await parts_->files.commit_all(ending == Ending::unmounted).outcome();
  co_await parts_->session.close();
  co_await Result<>(committed);
}

bus::MountCounters& Volume::counters() {
  parts_->fill_in(parts_->connection.counters);
  return parts_->connection.counters;
}

std::string Volume::describe(NodeId node) const { return parts_->nodes.describe(node); }

void Volume::note_request(ThreadId thread) {
  parts_->kernel.note_request(thread);
  parts_->session.note_activity();
}

Task<Entry> Volume::lookup(NodeId directory, std::string name) {
  Parts& parts = *parts_;
  const DirectoryEntry entry = co_await parts.name_in(directory, std::move(name));
  bus::MountLook ask{.inode = entry.directory, .name = entry.name};
  Result<bus::MountLook::Reply> answer;
  if (!parts.leased.is_missing(entry)) answer = co_await parts.leased.look(std::move(ask)).outcome();
  // The directory itself is gone. If the kernel came to it by a name, that name may lead to another one by now.
  if (!answer && !parts.nodes.find(directory)->names.empty()) answer = fail(as_stale(std::move(answer).error()));
  const bus::MountLook::Reply reply = co_await std::move(answer);
  const bool overtaken = parts.nodes.is_overtaken(entry.directory, reply.stamp);
  if (reply.record.inode.value == 0) {
    if (!overtaken) parts.nodes.retire_name(entry);
    std::erase_if(parts.retries, [&entry](const auto& one) { return one.second.name == entry; });
    co_await fail(Code::not_found, "no such name");
  }
  Node& found = parts.nodes.add(entry, reply.record, reply.stamp);
  parts.nodes.confirm_name(entry, found, reply.stamp);
  parts.expect_retry(entry, found.id);
  co_return Entry{parts.show(found), overtaken ? Duration::zero() : kCacheTime};
}

void Volume::forget(NodeId node, std::uint64_t lookups) { parts_->nodes.forget(node, lookups); }

// The kernel reads the mode after the open, and another client can change it in between.
bool Volume::hide_set_id_or_release(HandleId handle) {
  const Result<OpenFiles::Handle*> open = parts_->files.handle(handle);
  CHECK(open.has_value(), "the file was just opened");
  OpenFiles::Shared& shared = *(*open)->shared;
  if (!shared.node.shown_set_id) {
    shared.hides_set_id = true;
    return true;
  }
  shared.node.pages.reset();  // an open that fails drops no pages
  release(handle);
  return false;
}

Task<Status> Volume::status(NodeId node, ThreadId thread) {
  Parts& parts = *parts_;
  Node* found = node == kRootNode ? parts.nodes.find(node) : co_await parts.node(node);
  if (!parts.nodes.is_fresh(*found)) {
    if (node == kRootNode) co_await parts.glance_at_root();
    if (node != kRootNode) (void)co_await parts.look(found, 0);
  }
  const std::shared_ptr<OpenFiles::Shared> shared = parts.files.find(found->record.inode);
  if (shared && shared->needs_measuring()) co_await shared->file.measure();
  const bool is_sparse = found->holes && found->holes->is_sparse;
  if (shared && (is_sparse ? shared->file.clean() : shared->writers == 0)) co_await shared->file.view().count_holes();
  if (!shared && is_sparse && (!found->has_counted_holes() || parts.connection.now() >= found->holes->retry)) {
    FileView view(parts.services, *found);
    view.forget_layouts();
    co_await view.count_holes();
  }
  if (shared) co_await shared->check_status(thread);
  const Status status = parts.show(*found, thread);
  // The kernel passes this size to the caller, but does not take it if an append overlaps the request.
  const bool has_appender_and_reader =
      shared && shared->has_appended && shared->writers > 0 && shared->handles > shared->writers;
  if (!parts.kernel.is_growing(node) && !(has_appender_and_reader && status.size > found->kernel_floor))
    co_return status;
  if (shared) co_await parts.sizes.raise(shared.get());  // the kernel discards this reply
  co_await parts.kernel.pages_dropped();                 // so that the kernel can take the size from its next request
  Status latest = parts.show(*found, thread);
  if (has_appender_and_reader) latest.size = std::min(latest.size, std::max(status.size, found->kernel_floor));
  co_return latest;
}

Task<bus::MountLook::Space> Volume::space() {
  co_await parts_->glance_at_root();
  // A recorder would take the partial figures of a new leader for a full disk, and delete files.
  Executor& executor = parts_->connection.executor();
  for (const Instant end = executor.now() + kPartialSpaceTime; parts_->space.partial && executor.now() < end;) {
    co_await executor.sleep(kPartialSpacePause);
    co_await parts_->glance_at_root();
  }
  co_return parts_->space;
}

Task<> Volume::check_room(HandleId handle, std::uint64_t offset, std::uint64_t length) {
  OpenFiles::Shared& shared = *(co_await parts_->files.handle(handle))->shared;
  const std::uint64_t begin = std::max(offset, shared.file.size()), end = offset + length;
  if (end <= begin) co_return;
  const bus::MountLook::Space space = (co_await parts_->look(&shared.node, bus::MountLook::kSpace)).space;
  const bool is_known = !space.partial && space.total > 0;  // the total is 0 while the chunkservers are down
  if (is_known && end - begin > space.free)
    co_await fail(Code::no_space, "{} bytes cannot be allocated, because only {} are free", end - begin, space.free);
}

Task<std::string> Volume::read_link(NodeId node) {
  co_return (co_await parts_->look(co_await parts_->node(node), bus::MountLook::kTarget)).target;
}

Task<Entry> Volume::make(NodeId directory, std::string name, NewInode inode) {
  Parts& parts = *parts_;
  DirectoryEntry entry = co_await parts.name_in(directory, std::move(name));
  const InodeRecord& parent = parts.nodes.find(directory)->record;
  MountStep step = co_await creation_of(inode, parent, parts.settings.owner, parts.connection.time_ns());
  step.entry = std::move(entry);
  co_return co_await parts.add_name(std::move(step));
}

Task<Entry> Volume::link(NodeId node, NodeId directory, std::string name) {
  Parts& parts = *parts_;
  MountStep step = step_of(MountStep::Kind::link, co_await parts.name_in(directory, std::move(name)));
  step.inode = (co_await parts.node(node))->record.inode;
  step.flags = co_await parts.commit_for_new_name(step.inode);
  co_return co_await parts.add_name(std::move(step));
}

Task<> Volume::remove(NodeId directory, std::string name, bool is_directory) {
  Parts& parts = *parts_;
  co_await parts.check_writable();
  MountStep step = step_of(MountStep::Kind::remove, co_await parts.name_in(directory, std::move(name)));
  co_await parts.files.check_not_fenced(step.entry);
  step.type = is_directory ? bus::FileType::directory : bus::FileType::file;
  parts.describe_victim(step.entry, step);
  (void)co_await parts.session.submit(std::move(step));
}

Task<> Volume::rename(NodeId directory, std::string name, NodeId new_directory, std::string new_name, RenameMode mode) {
  Parts& parts = *parts_;
  co_await parts.check_writable();
  MountStep step = step_of(MountStep::Kind::rename, co_await parts.name_in(directory, std::move(name)));
  step.to = co_await parts.name_in(new_directory, std::move(new_name));
  // A program that replaces a file without syncing the new one must not lose both.
  const Node* moved = parts.nodes.find(step.entry);
  step.flags = co_await parts.commit_for_new_name(moved != nullptr ? moved->record.inode : InodeId());
  co_await parts.files.check_not_fenced(step.entry);
  co_await parts.files.check_not_fenced(step.to);
  if (mode != RenameMode::replace)
    step.flags |= mode == RenameMode::exchange ? MountStep::kExchange : MountStep::kNoReplace;
  parts.describe_victim(step.to, step);
  (void)co_await parts.session.submit(std::move(step));
}

Task<std::vector<bus::ExtendedAttribute>> Volume::xattrs(NodeId node) {
  Node* found = co_await parts_->node(node);
  if (parts_->nodes.is_fresh(*found) && !found->record.xattrs) co_return std::vector<bus::ExtendedAttribute>();
  co_return (co_await parts_->look(found, bus::MountLook::kXattrs)).xattrs;
}

Task<> Volume::set_xattr(NodeId node, bus::ExtendedAttribute attribute, XattrMode mode) {
  co_await parts_->check_writable();
  if (attribute.name.size() + attribute.value.size() > bus::ExtendedAttribute::kBytesMax)
    co_await fail(Code::no_space, "the attributes of a file have at most {} bytes", bus::ExtendedAttribute::kBytesMax);
  MountStep step = step_of(MountStep::Kind::xattr, {{}, std::move(attribute.name)});
  step.inode = (co_await parts_->node(node))->record.inode;
  step.target = std::move(attribute.value);
  if (mode == XattrMode::create) step.flags = MountStep::kNoReplace;
  if (mode == XattrMode::replace) step.flags = MountStep::kMustExist;
  if (mode == XattrMode::remove) step.flags = MountStep::kRemove;
  (void)co_await parts_->session.submit(std::move(step));
}

}  // namespace gfs::mount
