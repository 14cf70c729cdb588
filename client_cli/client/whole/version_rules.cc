#include "client_cli/client/whole/version_rules.h"

#include "base/mutant.h"
#include "client_cli/client/io/lost_data.h"

namespace gfs::client {

Result<> check_state(const bus::MountLook::Reply& file, Accept accept, std::string_view path) {
  const bool is_rewritten = file.writes.rewritten && !MUTANT("open_file_is_version");
  const bool is_open = file.writes.being_written && !file.record.appends && !file.record.read_only;
  if (accept == Accept::any || !(is_rewritten || (is_open && accept == Accept::closed))) return {};
  return fail(Error{.code = Code::conflict,
                    .message = fmt::format("{} is being {}: its writer has not closed it", path,
                                           is_rewritten ? "rewritten" : "written"),
                    .advice = "wait until it is closed, or read it from a snapshot; after a crash, --incomplete reads "
                              "it as it is, and a copy made with that option can replace it"});
}

bool is_about_to_change(const bus::WriteState& writes) {
  return writes.rewritten && writes.quiet_ms < to_ms(kQuietMax) && writes.open_ms < to_ms(kOpenMax);
}

bool has_same_version(const bus::MountLook::Reply& now, const bus::MountLook::Reply& then) {
  if (bus::epoch_of(now.stamp) != bus::epoch_of(then.stamp) || now.record.size < then.record.size) return false;
  return now.writes.revision == then.writes.revision || MUTANT("reader_ignores_revision");
}

bool may_have_unsynced_end(const bus::MountLook::Reply& file) {
  const bus::InodeRecord& record = file.record;
  const bool has_own_chunks = record.chunks > (record.pack.value == 0 ? 0u : 1u) && !record.read_only;
  return has_own_chunks && (record.appends || file.writes.being_written);
}

Error unknown_end_error(std::string_view path, bool is_lost) {
  if (is_lost) return lost_data_error(fmt::format("the end of {} is lost: no server has all of its last chunk", path));
  return {.code = Code::unavailable,
          .message =
              fmt::format("{} is readable only up to its last sync: a server that may have more of it is down", path),
          .advice = "start that server, or try again later; --incomplete reads the synced part"};
}

}  // namespace gfs::client
