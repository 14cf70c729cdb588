#include "client_cli/client/inode_xattrs.h"

#include <algorithm>

#include "client_cli/client/filesystem_parts.h"

namespace gfs::client {

Task<bus::MountLook::Reply> look_at_xattrs(Filesystem& filesystem, std::string path) {
  Context& context = filesystem.parts().context;
  // A key that is limited to a directory finds the files in its own snapshot only by inode.
  const FileInfo info = co_await filesystem.stat_at_master(path);
  const bus::MountLook ask{.inode = info.inode, .wants = bus::MountLook::kXattrs | bus::MountLook::kOwnXattrs};
  co_return co_await context.master.ask(ask, "stat " + path, context.deadline(), MasterClient::AnswerFrom::master);
}

// A step needs a session, which also makes its retries safe.
Task<bus::InodeRecord> set_inode_xattr(Filesystem& filesystem, FileInfo file, std::string name,
                                       std::optional<std::string> value) {
  const std::string& path = file.path;
  Context& context = filesystem.parts().context;
  const auto send = [&](auto ask) {
    return context.master.change_aside(std::move(ask), "set an attribute of " + path, context.deadline());
  };
  context.layouts.drop_file(file.inode);  // the next write must ask the master, which then drops a description
  bus::MountStep step;
  step.kind = bus::MountStep::Kind::xattr;
  step.flags = value ? 0 : bus::MountStep::kRemove;
  step.time_ns = Duration(std::chrono::milliseconds(context.executor.wall_now())).count();
  step.inode = file.inode;
  step.entry.name = std::move(name);
  step.target = value.value_or("");
  const std::uint64_t session = context.random.next() | 1;
  (void)co_await send(bus::MountOpen{.mount = session, .path = path});
  Result<bus::MountApply::Reply> applied =
      co_await send(bus::MountApply{.mount = session, .term = 1, .number = 1, .steps = {step}}).outcome();
  (void)co_await send(bus::MountClose{session}).outcome();
  const bus::MountApply::Reply reply = co_await std::move(applied);
  for (const bus::MountApply::StepResult& result : reply.results) {
    if (result.code != 0) co_await fail(static_cast<Code>(result.code), "{}: {}", path, result.text);
  }
  const auto record = std::ranges::find(reply.records, file.inode, &bus::InodeRecord::inode);
  co_return record == reply.records.end() ? bus::InodeRecord() : *record;
}

}  // namespace gfs::client
