#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

using Written = bus::Checkpoint::Reply;

Result<int> run_checkpoint_now(Session& session, const Arguments&) {
  Output& out = session.out();
  auto ask = [](Filesystem& filesystem) { return filesystem.checkpoint(); };
  Result<Written> written = session.run<Written>(ask);
  if (!written) return fail(std::move(written));
  if (out.json()) {
    out.object({{"index", written->index},
                {"bytes", written->bytes},
                {"took_ms", written->took_ms},
                {"log_from", written->log_from}});
  } else if (out.to_terminal()) {
    out.line(fmt::format("index {}, {} in {}; the log begins at index {}", written->index, format_size(written->bytes),
                         format_duration(std::chrono::milliseconds(written->took_ms)), written->log_from));
  } else {
    out.line(fmt::format("{}\t{}\t{}\t{}", written->index, written->bytes, written->took_ms, written->log_from));
  }
  return kOk;
}

}  // namespace

const Command kCheckpointNow{
    .name = "checkpoint now",
    .group = "Master log",
    .usage = "",
    .summary = "write a checkpoint of the master's state",
    .help =
        "After a checkpoint, a restart does not need to replay the earlier log. The\n"
        "master also writes one automatically whenever the log has grown by\n"
        "checkpoint_after (256MiB). It keeps the last two checkpoints, and the log since\n"
        "the older of them.\n"
        "Piped output is tab-separated: index, bytes, milliseconds and the first index of\n"
        "the log.\n"
        "Example: checkpoint now",
    .options = {},
    .run = run_checkpoint_now,
};

}  // namespace gfs::cli
