// Filesystem: the properties of an inode that the master serves through the messages of mounts.
#include "client_cli/client/filesystem_parts.h"

namespace gfs::client {

Task<Filesystem::Details> Filesystem::details(std::string path) {
  Context& context = parts_->context;
  const FileInfo info = co_await stat_at_master(path);
  bus::MountLook ask{.inode = info.inode, .wants = bus::MountLook::kGaps | bus::MountLook::kXattrs};
  bus::MountLook::Reply reply =
      co_await context.master.ask(std::move(ask), "stat " + path, context.deadline(), MasterClient::AnswerFrom::master);
  co_return Details{reply.record.ctime_ns, reply.record.size,
                    FileMap(chunk_size(), reply.gaps, reply.begin, reply.expired_gaps), std::move(reply.xattrs)};
}

// A step needs a session, which also makes its retries safe.
Task<> Filesystem::set_xattr(std::string path, std::string name, std::optional<std::string> value) {
  if (!name.starts_with("user."))
    co_await fail(Code::invalid_argument, "the name of an extended attribute must begin with 'user.'");
  Context& context = parts_->context;
  const auto send = [&](auto ask) {
    return context.master.change_aside(std::move(ask), "set an attribute of " + path, context.deadline());
  };
  bus::MountStep step;
  step.kind = bus::MountStep::Kind::xattr;
  step.flags = value ? 0 : bus::MountStep::kRemove;
  step.time_ns = Duration(std::chrono::milliseconds(context.executor.wall_now())).count();
  step.inode = (co_await stat_at_master(path)).inode;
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
}

}  // namespace gfs::client
