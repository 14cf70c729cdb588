#include "client_cli/mirror/state/context.h"

#include "bus/files/restored_order.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/transfer/target/descriptions.h"

namespace gfs::mirror {

using transfer::kDescription;

bool predates_writes(const Entry& copy, const Entry& present, WallMs restored_ms) {
  const WallMs mtime = present.attributes.mtime_ms;
  return RestoredOrder(restored_ms).is_of_lost_log(present.written_ms) && !copy.incomplete && !copy.log &&
         !present.log && (copy.has_mtime(mtime) || copy.has_mtime(mtime - bus::kLostOverwriteMs));
}

Task<> Context::check_source_unchanged() const {
  const std::optional<Entry> top = co_await live.find("");
  if (!top || top->inode.value != marker.inode || (co_await live.position()).epoch != marker.source_epoch)
    co_await fail(Code::unavailable, "the source was restored or replaced");
}

Task<WallMs> Context::restored_behind_target() const {
  if (!marker.restored) co_return 0;
  const bus::ListCursors::Reply log = co_await source.filesystem().cursors();
  co_return marker.done.epoch == log.restored_to.epoch&& marker.done > log.restored_to ? log.restored_ms : 0;
}

Task<bool> Context::is_from_lost_log(std::optional<Entry> copy) const {
  if (!copy || copy->incomplete) co_return false;
  const WallMs restored_ms = co_await restored_behind_target();
  if (restored_ms == 0) co_return false;
  const std::optional<Entry> present = co_await live.find(copy->name);
  co_return present && present->written_ms < restored_ms && !transfer::same_content(*present, *copy) &&
      !predates_writes(*copy, *present, restored_ms);
}

Task<bool> Context::awaits_fetch(Entry wanted, std::optional<Entry> there) const {
  wanted.attributes.mtime_ms = bus::Attributes::kKeepTime;
  if (wanted.log || wanted.incomplete ||
      (there ? transfer::same_attributes(wanted.attributes, there->attributes) : wanted.is_directory()))
    co_return false;
  const WallMs restored_ms = co_await restored_behind_target();
  if (restored_ms == 0 || wanted.written_ms >= restored_ms) co_return false;
  if ((co_await live.xattrs(""))[kFetchesKey].starts_with(std::to_string(restored_ms))) co_return false;
  // A file keeps its ctime when its directory moves, so a new name shows only further up.
  for (std::string name = wanted.name; !name.empty(); name = there ? "" : parent_name(name)) {
    const Filesystem::Details details = co_await live.filesystem().details(live.path(name));
    if (to_ms(std::chrono::nanoseconds(details.ctime_ns)) >= restored_ms) co_return false;
  }
  co_return !wanted.name.empty();
}

Task<bool> Context::make_directories(std::string name) const {
  if (name.empty()) co_return true;
  if (const std::optional<Entry> there = co_await target.find(name)) co_return there->is_directory();
  if (!co_await make_directories(parent_name(name))) co_return false;
  co_await target.make_directory({std::move(name)});
  co_return true;
}

Task<> Context::update_attributes(Entry wanted, std::optional<Entry> there, std::string description) {
  const bool was_closed = there && there->incomplete && !wanted.incomplete && !wanted.log;
  transfer::Xattrs xattrs;
  if (wanted.has_xattrs) xattrs = co_await source.xattrs(wanted.name);
  if (wanted.is_directory() && xattrs.contains(kDescription)) description = xattrs.at(kDescription);
  if (wanted.has_xattrs || (there && there->has_xattrs)) co_await copy_xattrs(xattrs, wanted.name, description);
  if (was_closed) co_await target.complete(wanted.name);
  // A cluster counts that as a change, and drops the description.
  if (was_closed && !description.empty()) co_await copy_xattrs(xattrs, wanted.name, description);
  const WallMs order = wanted.attributes.written_ms;
  const bool records_order = there && order != 0 && there->written_ms != order && !marker.restored;
  if (was_closed || records_order ||
      !transfer::same_attributes(wanted.attributes, there ? there->attributes : bus::Attributes()))
    co_await target.set_attributes(std::move(wanted));
}

Task<> Context::update_unread(Entry wanted, Entry there) {
  if (wanted.attributes.written_ms != 0) wanted.attributes.written_ms = there.written_ms;
  return update_attributes(std::move(wanted), std::move(there));
}

// A restore makes orders incomparable, and a cluster stores none from its future.
bool Context::has_other_order(const Entry& wanted, const Entry& there) const {
  const WallMs order = target.storable(wanted).written_ms;
  const bool fits = !target.has_chunks() || order <= std::max(executor.wall_now(), there.written_ms);
  return order != 0 && there.written_ms != 0 && there.written_ms != order && fits && !marker.restored;
}

bool Context::is_current(const Entry& wanted, const Entry& there, Doubt doubt) const {
  return doubt == Doubt::none && transfer::same_content(wanted, there) && !has_other_order(wanted, there);
}

Task<> Context::copy_xattrs(transfer::Xattrs wanted, std::string name, std::string description) const {
  wanted.erase(kOrderKey);  // the --fetch of 0.5.0 copies it into the source
  const transfer::Xattrs present = co_await target.xattrs(name);
  if (!present.contains(kDescription) || present.at(kDescription) != wanted[kDescription]) wanted.erase(kDescription);
  if (!description.empty()) wanted[kDescription] = std::move(description);
  std::vector<std::pair<std::string, std::optional<std::string>>> changes;
  for (const auto& [key, value] : present) {
    if (!wanted.contains(key)) changes.emplace_back(key, std::nullopt);
  }
  for (const auto& [key, value] : wanted) {
    if (!present.contains(key) || present.at(key) != value) changes.emplace_back(key, value);
  }
  for (auto& [key, value] : changes) {
    Result<> set = co_await target.set_xattr(name, key, std::move(value)).outcome();
    if (!set && set.error().code != Code::refused) co_await fail(Error(set.error()));
    if (!set && !std::exchange(totals.lacks_xattrs, true)) options.warn(set.error().message);
  }
}

Task<bool> Context::lacks_description(Entry wanted, Entry there) const {
  if (totals.lacks_xattrs && !there.has_xattrs) co_return false;
  const std::string description =
      co_await transfer::description_of(source.filesystem(), source.path(wanted.name), wanted);
  if (description.empty()) co_return false;
  transfer::Xattrs present = co_await target.xattrs(there.name);
  co_return present[kDescription] != description;
}

client::IdlePace Context::idle_pace() { return client::IdlePace::of(source.filesystem().parts().context.settings); }

}  // namespace gfs::mirror
