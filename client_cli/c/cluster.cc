// Cursors, consumer groups, snapshots, policies, chunk locations, splits and the status of the cluster.
#include <deque>
#include <map>

#include "base/map_lookup.h"
#include "bus/host_address.h"
#include "client_cli/c/calls.h"
#include "client_cli/client/events/selection.h"
#include "client_cli/client/io/open_file.h"
#include "client_cli/splits/split_planner.h"

using namespace gfs;  // the functions of the library have no namespace
using c::Arguments;
using c::Returned;
using client::Filesystem;

static_assert(GFS_INHERIT == bus::Policy::kInherit && GFS_UNCHANGED == bus::Policy::kKeep);
static_assert(GFS_SPLIT_LINES == static_cast<int>(client::SplitUnit::lines) &&
              GFS_SPLIT_RECORDS == static_cast<int>(client::SplitUnit::records));

namespace {

// An array of structs, with the memory that they point to.
template <class T>
class Listing {
 public:
  void add(const T& one) { owned_->structs.push_back(one); }
  const char* keep(std::string text) { return owned_->texts.emplace_back(std::move(text)).c_str(); }
  const gfs_replica* keep(std::vector<gfs_replica> all) { return owned_->replicas.emplace_back(std::move(all)).data(); }
  const gfs_machine* keep(std::vector<gfs_machine> all) { return owned_->machines.emplace_back(std::move(all)).data(); }

  Returned as_list() const {
    return {.value = std::ssize(owned_->structs), .structs = {owned_, owned_->structs.data()}};
  }
  Returned as_single() const { return {.structs = {owned_, owned_->structs.data()}}; }

 private:
  struct Owned {
    std::vector<T> structs;
    std::deque<std::string> texts;
    std::deque<std::vector<gfs_replica>> replicas;
    std::deque<std::vector<gfs_machine>> machines;
  };
  const std::shared_ptr<Owned> owned_ = std::make_shared<Owned>();
};

Task<Returned> cursors(Filesystem& filesystem, Arguments) {
  const bus::ListCursors::Reply all = co_await filesystem.cursors();
  Listing<gfs_cursor> out;
  for (const auto& one : all.cursors) out.add({out.keep(one.name), out.keep(one.at.text()), one.moved_ms, one.lapsed});
  co_return out.as_list();
}

Task<Returned> set_cursor(Filesystem& filesystem, Arguments given) {
  bus::SetCursor ask;
  ask.name = co_await given.path();
  const std::string position = co_await given.other("position");
  co_await client::parse_event_start(position, ask.from, ask.at);
  (void)co_await filesystem.set_cursor(std::move(ask));
  co_return Returned{};
}

Task<Returned> remove_cursor(Filesystem& filesystem, Arguments given) {
  co_await filesystem.remove_cursor(co_await given.path());
  co_return Returned{};
}

Task<Returned> groups(Filesystem& filesystem, Arguments) {
  const bus::ListGroups::Reply all = co_await filesystem.groups();
  Listing<gfs_group> out;
  for (const auto& one : all.groups) out.add({out.keep(one.path), out.keep(one.name), one.frontier, one.under_way});
  co_return out.as_list();
}

Task<client::FileInfo> find_for_change(Filesystem& filesystem, Arguments given) {
  std::string path = co_await filesystem.real_path(co_await given.path(), true);
  co_return co_await filesystem.stat_at_master(std::move(path));
}

Task<Returned> remove_group(Filesystem& filesystem, Arguments given) {
  const client::FileInfo file = co_await find_for_change(filesystem, given);
  co_await filesystem.remove_group(file.inode, co_await given.other("group"));
  co_return Returned{};
}

Task<Returned> create_snapshot(Filesystem& filesystem, Arguments given) {
  std::string source = co_await filesystem.real_path(co_await given.path(), true);
  std::string target = co_await given.other("target");
  if (target.starts_with('/')) target = co_await filesystem.real_path(target, true);
  (void)co_await filesystem.create_snapshot(std::move(source), std::move(target));
  co_return Returned{};
}

Task<Returned> remove_snapshot(Filesystem& filesystem, Arguments given) {
  (void)co_await filesystem.remove_snapshot(co_await given.path());
  co_return Returned{};
}

Task<Returned> snapshots(Filesystem& filesystem, Arguments) {
  const std::vector<bus::ListSnapshots::Snapshot> all = co_await filesystem.snapshots();
  Listing<gfs_snapshot> out;
  for (const auto& one : all)
    out.add({out.keep(one.name), out.keep(one.source), one.time_ms, one.files, one.directories, one.bytes});
  co_return out.as_list();
}

gfs_policy shown_policy(const bus::Policy& policy, std::int64_t keep_ms, std::int64_t keep_bytes) {
  return {policy.replicas,    policy.minimum_for_writing, policy.ack, policy.trash_ms,
          policy.quota_files, policy.quota_bytes,         keep_ms,    keep_bytes};
}

Task<Returned> get_policy(Filesystem& filesystem, Arguments given) {
  const std::string path = co_await filesystem.real_path(co_await given.path(), false);
  const bus::GetPolicy::Reply found = co_await filesystem.policy(path);
  const gfs_policy effective =
      shown_policy(found.effective, found.keep_ms, static_cast<std::int64_t>(found.keep_bytes));
  const gfs_policy own = found.keep_from == path ? shown_policy(found.own, effective.keep_ms, effective.keep_bytes)
                                                 : shown_policy(found.own, GFS_INHERIT, GFS_INHERIT);
  Listing<gfs_policy_info> out;
  out.add({effective, own, found.files, found.directories, found.bytes, found.begin});
  co_return out.as_single();
}

// Checks all that the master cannot refuse at once, because a change may need several requests.
Result<> check_change(const gfs_policy& change, const client::FileInfo& there) {
  if (std::min(change.keep_ms, change.keep_bytes) < GFS_UNCHANGED)
    return fail(Code::invalid_argument, "the retention must not be negative");
  if (std::min(change.keep_ms, change.keep_bytes) == GFS_INHERIT && std::max(change.keep_ms, change.keep_bytes) >= 0)
    return fail(Code::invalid_argument, "the time and the size of the retention can only be inherited together");
  if (there.type == client::FileType::directory) return {};
  for (const std::int64_t one : {change.min_replicas, change.trash_ms, change.quota_files, change.quota_bytes}) {
    if (one != GFS_UNCHANGED)
      return fail(Code::invalid_argument, "{} is a file: only its replicas, ack and retention can be set", there.path);
  }
  if (change.ack != GFS_UNCHANGED && change.ack != GFS_ACK_ALL && change.ack != GFS_ACK_PRIMARY)
    return fail(Code::invalid_argument, "the ack of a file must be all or primary");
  if (change.replicas != GFS_UNCHANGED && (change.replicas < 1 || change.replicas > INT32_MAX))
    return fail(Code::invalid_argument, "a file cannot have {} replicas", change.replicas);
  return {};
}

Task<> set_retention(Filesystem& filesystem, std::string path, gfs_policy change) {
  bus::SetRetention ask{.path = path, .inherit = change.keep_ms == GFS_INHERIT || change.keep_bytes == GFS_INHERIT};
  if (!ask.inherit) {
    const bus::GetPolicy::Reply now = co_await filesystem.policy(path);
    ask.age_ms = change.keep_ms == GFS_UNCHANGED ? now.keep_ms : change.keep_ms;
    ask.bytes = change.keep_bytes == GFS_UNCHANGED ? now.keep_bytes : static_cast<std::uint64_t>(change.keep_bytes);
  }
  (void)co_await filesystem.set_retention(std::move(ask));
}

Task<Returned> set_policy(Filesystem& filesystem, Arguments given) {
  const gfs_policy change = co_await given.from<gfs_policy>("the policy");
  const client::FileInfo there = co_await find_for_change(filesystem, given);
  co_await check_change(change, there);
  const bus::Policy rules{change.replicas, change.min_replicas, change.ack,
                          change.trash_ms, change.quota_files,  change.quota_bytes};
  const bus::Policy unchanged{GFS_UNCHANGED, GFS_UNCHANGED, GFS_UNCHANGED, GFS_UNCHANGED, GFS_UNCHANGED, GFS_UNCHANGED};
  if (there.type == client::FileType::directory) {
    if (rules != unchanged) co_await filesystem.set_directory_policy(there.path, rules);
  } else {
    if (change.replicas != GFS_UNCHANGED)
      (void)co_await filesystem.set_replicas(there.path, static_cast<std::uint32_t>(change.replicas));
    if (change.ack != GFS_UNCHANGED)
      (void)co_await filesystem.set_ack(there.path, static_cast<bus::AckMode>(change.ack));
  }
  if (change.keep_ms != GFS_UNCHANGED || change.keep_bytes != GFS_UNCHANGED)
    co_await set_retention(filesystem, there.path, change);
  co_return Returned{};
}

Task<Returned> chunks(Filesystem& filesystem, Arguments given) {
  const std::shared_ptr<client::File> file = co_await filesystem.open(co_await given.path(), Filesystem::Open::read);
  const std::vector<bus::ListChunks::Chunk> all = co_await filesystem.chunks(file->info().path);
  const client::FileMap& map = static_cast<const client::OpenFile&>(*file).map();
  Listing<gfs_chunk> out;
  for (const bus::ListChunks::Chunk& chunk : all) {
    std::vector<gfs_replica> replicas;
    for (const bus::ListChunks::Holder& one : chunk.members) {
      if (!one.member) continue;
      replicas.push_back(
          {out.keep(one.server.text()), out.keep(one.address), out.keep(one.state), one.server == chunk.primary});
    }
    const std::uint64_t offset = map.shown_size(chunk.index * filesystem.chunk_size());
    const std::uint64_t rest = std::min(filesystem.chunk_size(), file->size() - std::min(offset, file->size()));
    const std::size_t count = replicas.size();
    out.add({offset, chunk.sealed ? std::min(chunk.length, rest) : rest, chunk.handle.value, chunk.version.value,
             out.keep(std::move(replicas)), count});
  }
  co_return out.as_list();
}

// A key that is limited to a directory may not list the servers.
Task<std::map<ServerId, std::string>> server_names(Filesystem& filesystem) {
  std::map<ServerId, std::string> names;
  Result<std::vector<bus::ServerInfo>> all = co_await filesystem.servers().outcome();
  if (!all && all.error().code == Code::not_allowed) co_return names;
  if (!all) co_await fail(std::move(all));
  for (const bus::ServerInfo& one : *all) names[one.server] = one.name;
  co_return names;
}

std::string shown_host(const bus::Address& address) {
  const std::string_view host = bus::host_of(address);
  if (host.empty()) return "localhost";
  return std::string(host.starts_with('[') ? host.substr(1, host.size() - 2) : host);
}

Task<Returned> splits(Filesystem& filesystem, Arguments given) {
  gfs_split_options options{};
  if (!given.bytes.empty()) options = co_await given.from<gfs_split_options>("the options");
  if (options.unit > GFS_SPLIT_RECORDS) co_await fail(Code::invalid_argument, "{} is no gfs_unit", options.unit);
  const client::SplitOptions how{static_cast<client::SplitUnit>(options.unit), options.max_length, options.offset};
  const std::vector<client::PlannedSplit> all = co_await client::plan_splits(filesystem, co_await given.path(), how);
  const std::map<ServerId, std::string> names = co_await server_names(filesystem);
  Listing<gfs_split> out;
  std::map<ServerId, gfs_machine> known;
  for (const client::PlannedSplit& planned : all) {
    std::vector<gfs_machine> machines;
    for (const bus::Member& one : planned.members) {
      if (!known.contains(one.server))
        known[one.server] = {out.keep(find_or(names, one.server)), out.keep(shown_host(one.control)),
                             out.keep(one.rack)};
      if (one.up) machines.push_back(known[one.server]);
    }
    const std::size_t count = machines.size();
    out.add({out.keep(planned.split.token()), out.keep(planned.split.file.path), planned.offset, planned.length,
             out.keep(std::move(machines)), count});
  }
  co_return out.as_list();
}

Task<Returned> status(Filesystem& filesystem, Arguments) {
  const bus::ClusterStatus::Reply now = co_await filesystem.status();
  Listing<gfs_cluster> out;
  out.add({.id = out.keep(now.cluster.text()),
           .health = out.keep(now.health),
           .codes = out.keep(fmt::format("{}", fmt::join(now.codes, ","))),
           .capacity = now.capacity,
           .used = now.used,
           .free = now.capacity - std::min(now.used, now.capacity),
           .files = now.files,
           .directories = now.directories,
           .chunk_size = filesystem.chunk_size(),
           .servers_up = now.up,
           .servers_suspect = now.suspect,
           .servers_lost = now.lost,
           .chunks = now.chunks_total,
           .chunks_under_replicated = now.chunks_under,
           .chunks_lost = now.chunks_lost});
  co_return out.as_single();
}

template <class T>
std::int64_t get_list(gfs_function what, gfs_client* client, const char* path, const T** list,
                      const void* from = nullptr) {
  const void* structs = nullptr;
  const std::int64_t count = c::run_for_structs({.on = client, .path = path, .from = from, .what = what}, &structs);
  if (list != nullptr) *list = static_cast<const T*>(structs);
  return count;
}

template <class T>
int get_single(gfs_function what, gfs_client* client, const char* path, T* to) {
  const T* found = nullptr;
  const std::int64_t code = get_list(what, client, path, &found);
  if (code == 0 && to != nullptr) *to = *found;
  return static_cast<int>(code);
}

}  // namespace

c::Call c::call_of_cluster(const gfs_call& call) {
  switch (call.what) {
    case GFS_CALL_CURSORS:
      return call_with(cursors, call);
    case GFS_CALL_CURSOR_SET:
      return call_with(set_cursor, call);
    case GFS_CALL_CURSOR_REMOVE:
      return call_with(remove_cursor, call);
    case GFS_CALL_GROUPS:
      return call_with(groups, call);
    case GFS_CALL_GROUP_REMOVE:
      return call_with(remove_group, call);
    case GFS_CALL_SNAPSHOT_CREATE:
      return call_with(create_snapshot, call);
    case GFS_CALL_SNAPSHOT_REMOVE:
      return call_with(remove_snapshot, call);
    case GFS_CALL_SNAPSHOTS:
      return call_with(snapshots, call);
    case GFS_CALL_GET_POLICY:
      return call_with(get_policy, call);
    case GFS_CALL_SET_POLICY:
      return call_with(set_policy, call, sizeof(gfs_policy));
    case GFS_CALL_CHUNKS:
      return call_with(chunks, call);
    case GFS_CALL_STATUS:
      return call_with(status, call);
    case GFS_CALL_SPLITS:
      return call_with(splits, call, sizeof(gfs_split_options));
    default:
      return {};
  }
}

std::int64_t gfs_cursors(gfs_client* client, const gfs_cursor** cursors) {
  return get_list(GFS_CALL_CURSORS, client, nullptr, cursors);
}

int gfs_cursor_set(gfs_client* client, const char* name, const char* position) {
  return c::run_for_code({.on = client, .path = name, .other = position, .what = GFS_CALL_CURSOR_SET});
}

int gfs_cursor_remove(gfs_client* client, const char* name) {
  return c::run_for_code({.on = client, .path = name, .what = GFS_CALL_CURSOR_REMOVE});
}

std::int64_t gfs_groups(gfs_client* client, const gfs_group** groups) {
  return get_list(GFS_CALL_GROUPS, client, nullptr, groups);
}

int gfs_group_remove(gfs_client* client, const char* path, const char* group) {
  return c::run_for_code({.on = client, .path = path, .other = group, .what = GFS_CALL_GROUP_REMOVE});
}

int gfs_snapshot_create(gfs_client* client, const char* source, const char* target) {
  return c::run_for_code({.on = client, .path = source, .other = target, .what = GFS_CALL_SNAPSHOT_CREATE});
}

int gfs_snapshot_remove(gfs_client* client, const char* name) {
  return c::run_for_code({.on = client, .path = name, .what = GFS_CALL_SNAPSHOT_REMOVE});
}

std::int64_t gfs_snapshots(gfs_client* client, const gfs_snapshot** snapshots) {
  return get_list(GFS_CALL_SNAPSHOTS, client, nullptr, snapshots);
}

int gfs_get_policy(gfs_client* client, const char* path, gfs_policy_info* info) {
  return get_single(GFS_CALL_GET_POLICY, client, path, info);
}

int gfs_set_policy(gfs_client* client, const char* path, const gfs_policy* change) {
  return c::run_for_code({.on = client, .path = path, .from = change, .what = GFS_CALL_SET_POLICY});
}

std::int64_t gfs_chunks(gfs_client* client, const char* path, const gfs_chunk** chunks) {
  return get_list(GFS_CALL_CHUNKS, client, path, chunks);
}

std::int64_t gfs_splits(gfs_client* client, const char* path, const gfs_split_options* options,
                        const gfs_split** splits) {
  return get_list(GFS_CALL_SPLITS, client, path, splits, options);
}

int gfs_status(gfs_client* client, gfs_cluster* cluster) {
  return get_single(GFS_CALL_STATUS, client, nullptr, cluster);
}
