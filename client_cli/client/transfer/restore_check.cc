#include "client_cli/client/transfer/restore_check.h"

#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/io/unsynced_writes.h"

namespace gfs::transfer {

Task<> RestoreCheck::run(client::Filesystem& filesystem) {
  Result<std::uint64_t> asked = co_await client::ask_epoch(filesystem.parts().context).outcome();
  if (!asked && epoch_ != 0 && outcome_of(asked.error().code) != Outcome::may_have_happened)
    asked.error().code = Code::lost_link;  // the files may well be there
  const std::uint64_t now = co_await std::move(asked);
  if (epoch_ == 0) epoch_ = now;
  if (now > epoch_)
    co_await fail(Code::io_error, "the master was restored during the copy, and may have lost files; copy them again");
}

}  // namespace gfs::transfer
