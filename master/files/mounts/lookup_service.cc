#include "master/files/mounts/lookup_service.h"

#include <algorithm>
#include <utility>

#include "bus/messages/client/object.h"
#include "master/cluster/keys/path_limit.h"
#include "master/files/mounts/mount_caller.h"
#include "master/files/mounts/mount_space.h"
#include "master/files/services/answers/name_answers.h"
#include "master/state/mounts/inode_records.h"
#include "master/state/namespace/path.h"
#include "master/state/namespace/xattrs.h"

namespace gfs::master {

namespace {

constexpr std::uint32_t kListedMax = 1000;
constexpr std::uint32_t kFirstChunks = 16;

}  // namespace

void LookupService::serve(bus::Endpoint& endpoint) {
  endpoint.serve<&LookupService::look>(*this);
  endpoint.serve<&LookupService::list>(*this);
}

Task<bus::MountLook::Reply> LookupService::look(bus::MountLook ask, bus::Caller caller) {
  // A mirror reads the gaps and attributes of the files in its snapshot.
  const bool by_inode = ask.path.empty() && ask.name.empty() && ask.names.empty();
  const bool own_snapshot = by_inode && is_in_own_snapshot(state_.names(), ask.inode, caller);
  const std::string limit = own_snapshot ? std::string() : limit_of(caller);
  co_await hold_open(ask.open, limit_of(caller), (ask.wants & bus::MountLook::kOpenToWrite) != 0);
  const InodeId found = co_await find(ask, limit);
  bus::MountLook::Reply reply;
  reply.stamp = bus::stamp_of(state_.epoch(), state_.index());
  reply.moved = co_await moved_names(ask.path.empty() ? ask.inode : found, ask.names, limit);
  reply.wall_ms = executor_.wall_now();
  reply.writable = !is_reader(caller);
  reply.lease = leases_.grant(ask.lease, ask.name.empty() ? found : ask.inode, limit_of(caller), executor_.now());
  if (found.value == 0) co_return reply;
  // A mount opens the file. Another reader must not keep it from expiring.
  if ((ask.wants & bus::MountLook::kLayout) != 0 && ask.reader == 0) open_.hold(found, OpenInodes::kJustOpened);
  // Only a mount that does not write asks the chunkservers for the size.
  if ((ask.wants & bus::MountLook::kOpenToWrite) != 0) co_await layouts_.restores().check_size(found, executor_.now());
  reply.record = record_of(state_, found);
  reply.takes_punches = (ask.wants & bus::MountLook::kGaps) != 0;
  if ((ask.wants & bus::MountLook::kWriteState) != 0)
    reply.writes = write_state(state_, found, state_.time_at(executor_.now()));
  reads_.release({found, ask.reader});
  if ((ask.wants & bus::MountLook::kHold) != 0 && reply.writes.known) reads_.hold({found, ask.reader}, executor_.now());
  add_room(reply.record, state_, servers_, executor_.now());
  if ((ask.wants & bus::MountLook::kOwnXattrs) != 0) co_await layouts_.restores().check_description(found);
  co_await add_details(reply, ask.wants, caller);
  if ((ask.wants & bus::MountLook::kLayout) == 0 || reply.record.chunks == 0 ||
      reply.record.ctime_ns == ask.known_ctime_ns)
    co_return reply;
  bus::LocateForRead locate;
  locate.inode = found;
  locate.count = kFirstChunks;
  locate.packs = true;
  // The mount asks again when it reads, and learns of an error then.
  Result<bus::LocateForRead::Reply> located = co_await layouts_.locate_for_read(locate, std::move(caller)).outcome();
  if (located) reply.layout = std::move(located->layout);
  co_return reply;
}

Task<bus::MountList::Reply> LookupService::list(bus::MountList ask, bus::Caller caller) {
  const std::string limit = limit_of(caller);
  co_await check_directory(ask.directory, limit);
  bus::MountList::Reply reply;
  reply.stamp = bus::stamp_of(state_.epoch(), state_.index());
  reply.record = record_of(state_, ask.directory);
  reply.moved = co_await moved_names(ask.directory, ask.names, limit);
  const std::uint32_t count = std::clamp<std::uint32_t>(ask.limit, 1, kListedMax);
  state_.names().list(ask.directory, ask.after, [&](std::string_view name, InodeId inode) {
    reply.more = reply.entries.size() == count;
    if (!reply.more) reply.entries.push_back({std::string(name), record_of(state_, inode)});
    return !reply.more;
  });
  reply.lease = leases_.grant(ask.lease, ask.directory, limit, executor_.now());
  co_return reply;
}

Result<> LookupService::hold_open(const std::vector<InodeId>& files, std::string_view limit, bool written) {
  if (files.size() > bus::MountLook::kOpenMax)
    return fail(Code::too_large, "{} open files in one request; the limit is {}", files.size(),
                bus::MountLook::kOpenMax);
  for (const InodeId file : files) {
    if (check_visible(state_.names(), file, limit))
      open_.hold(file, std::chrono::milliseconds(bus::MountLook::kOpenMs), written);
  }
  return {};
}

Result<InodeId> LookupService::find(const bus::MountLook& ask, std::string_view limit) const {
  const Namespace& names = state_.names();
  if (!ask.path.empty()) {
    if (limit.empty() || is_in(limit, ask.path)) return names.find(ask.path);
    return fail(Code::not_allowed, "{} is outside {}, to which this key is limited", ask.path.substr(0, kPathMax),
                limit);
  }
  Result<> valid = ask.name.empty() ? check_visible(names, ask.inode, limit) : check_directory(ask.inode, limit);
  if (valid && !ask.name.empty()) valid = check_component(ask.name);
  if (!valid) return fail(std::move(valid));
  return ask.name.empty() ? ask.inode : names.child(ask.inode, ask.name);
}

Result<> LookupService::check_directory(InodeId id, std::string_view limit) const {
  const Namespace& names = state_.names();
  if (Result<> visible = check_visible(names, id, limit); !visible) return visible;
  if (names.inode(id)->type != FileType::directory)
    return fail(Code::not_a_directory, "inode {} is not a directory", id);
  if (!is_live(names, id)) return fail(Code::not_found, "directory {} was removed", id);
  return {};
}

Result<std::uint32_t> LookupService::moved_names(InodeId id, const std::vector<bus::DirectoryEntry>& known,
                                                 std::string_view limit) const {
  if (known.size() > bus::MountLook::kNamesMax)
    return fail(Code::too_large, "{} names to check: the limit is {}", known.size(), bus::MountLook::kNamesMax);
  std::uint32_t moved = 0;
  for (std::size_t i = 0; i < known.size(); ++i) {
    const auto& [directory, name] = known[i];
    if (!check_directory(directory, limit) || state_.names().child(directory, name) != id) moved |= 1u << i;
  }
  return moved;
}

Result<> LookupService::add_details(bus::MountLook::Reply& reply, std::uint32_t wants,
                                    const bus::Caller& caller) const {
  const Namespace& names = state_.names();
  const InodeId id = reply.record.inode;
  if ((wants & bus::MountLook::kPath) != 0) reply.path = path_for_caller(names, id, caller);
  if ((wants & bus::MountLook::kTarget) != 0) reply.target = names.links().find(id);
  if ((wants & bus::MountLook::kXattrs) != 0) {
    Result<Xattrs> xattrs = read_xattrs(names, id);
    if (!xattrs) return fail(std::move(xattrs));
    for (auto& [name, value] : *xattrs) {
      if ((wants & bus::MountLook::kOwnXattrs) != 0 || !name.starts_with(bus::kOwnXattrPrefix))
        reply.xattrs.push_back({name, std::move(value)});
    }
  }
  if ((wants & bus::MountLook::kGaps) != 0) {
    bus::ListGaps::Reply page = gaps_of(state_, id, 0);
    // A third-party client may not know `more_gaps`.
    if (page.more && caller.peer.is_public) {
      return fail(Code::too_large, "{} has more than {} gaps; list them with master.list_gaps", names.name_of(id),
                  page.gaps.size());
    }
    reply.gaps = std::move(page.gaps);
    reply.more_gaps = page.more;
    reply.begin = page.begin;
    reply.expired_gaps = page.expired_gaps;
  }
  if ((wants & bus::MountLook::kSpace) != 0) {
    const InodeId directory = reply.record.type == FileType::directory ? id : reply.record.parent;
    reply.space = space_for(state_, space_, directory, replicas_, executor_.now());
  }
  return {};
}

}  // namespace gfs::master
