#include <filesystem>
#include <optional>

#include "base/units.h"
#include "client_cli/cli/commands/backup/operator_calls.h"
#include "client_cli/cli/commands/backup/set_aside.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/progress.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/transfer/local/local_files.h"
#include "master/files/backup/backup_file.h"
#include "master/files/backup/restore.h"

namespace gfs::cli {

namespace {

using master::BackupAbout;
using Begun = bus::BeginBackup::Reply;

constexpr int kTries = 3;  // a change of leader loses the backup in progress
constexpr std::string_view kChanged = "the leader may have changed; retry the backup";

// The destination of a backup: standard output, or a file that appears only when it is complete.
class Sink {
 public:
  static Result<Sink> open(Session& session, const std::string& path, bool replace) {
    if (path == "-" && session.out().to_terminal())
      return fail(Code::invalid_argument,
                  "a backup is binary and is not written to a terminal; name a file, or redirect the output");
    if (path == "-") return Sink(session, std::nullopt);
    bus::Attributes attributes;
    attributes.mode = 0600;
    Result<NewLocalFile> target = NewLocalFile::begin(path, {.replace = replace, .through_link = true}, attributes);
    if (!target) return fail(std::move(target));
    return Sink(session, std::move(*target));
  }

  bool is_file() const { return is_file_; }
  Result<> write(std::string_view bytes) {
    if (target_) return target_->write(bytes);
    session_->out().data(bytes);
    return session_->out().flush();
  }
  Result<> end() {
    if (!target_) return {};
    if (Result<> complete = target_->end(); !complete) return complete;
    const std::string directory = std::filesystem::path(target_->path()).parent_path();
    LocalArrivals arrivals;
    arrivals.add(std::move(*target_));
    std::vector<std::pair<std::string, Error>> failed = arrivals.appear();
    if (!failed.empty()) return fail(std::move(failed.front().second));
    return force_directories({directory.empty() ? "." : directory});
  }

 private:
  Sink(Session& session, std::optional<NewLocalFile> target)
      : session_(&session), is_file_(target.has_value()), target_(std::move(target)) {}

  Session* session_;
  bool is_file_;
  std::optional<NewLocalFile> target_;
};

Result<Begun> begin(Session& session) {
  for (std::uint64_t number = 0;;) {
    Result<Begun> begun = session.run<Begun>([number](Filesystem& fs) { return begin_backup(fs, number); });
    if (!begun || begun->ready) return begun;
    number = begun->backup;
  }
}

// Downloads the backup, and verifies and writes it block by block.
Result<BackupAbout> fetch(Session& session, Sink& sink) {
  Result<Begun> begun = begin(session);
  if (!begun) return fail(std::move(begun));
  BackupAbout about{begun->cluster, begun->epoch, begun->index, begun->time_ms,
                    begun->program, begun->key,   begun->size};
  about.endorsements = begun->endorsements;
  master::BackupEncoder encoder;
  master::CheckpointDecoder decoder([](master::PieceKind, std::string_view) { return Result<>(); });
  Progress progress(session.out(), "backup", about.size);
  Result<> done = sink.write(encoder.begin(about));
  for (std::uint64_t at = 0; done && at < about.size;) {
    auto read = [number = begun->backup, at](Filesystem& fs) { return read_backup(fs, number, at); };
    const Result<Bytes> piece = session.run<Bytes>(read);
    if (!piece) return fail(Error(piece.error()));
    if (piece->empty()) break;
    at += piece->size();
    progress.add(piece->size());
    encoder.add(piece->view());
    done = decoder.feed(piece->view());
    if (done) done = sink.write(piece->view());
  }
  if (done) done = decoder.finish();
  if (done) done = sink.write(encoder.end());
  if (done) done = sink.end();
  if (!done) return fail(std::move(done));
  // Confirms that the backup is stored. Without that, the master only keeps some packs for longer.
  (void)session.run<Bytes>([&](Filesystem& fs) { return read_backup(fs, begun->backup, about.size); });
  return about;
}

void print(Output& out, const std::string& path, const BackupAbout& about, Json more) {
  Json json{{"file", path},
            {"cluster", about.cluster.text()},
            {"epoch", about.epoch},
            {"index", about.index},
            {"time_ms", about.time_ms},
            {"bytes", about.size},
            {"key", !about.key.empty()}};
  json.update(more);
  if (out.json()) {
    out.object(std::move(json));
    return;
  }
  std::string text = fmt::format("cluster {}, log entry {}, {}", about.cluster, about.index, format_size(about.size));
  if (more.contains("files"))
    text += fmt::format(", {} files and {} directories, made {}", more["files"].get<std::uint64_t>(),
                        more["directories"].get<std::uint64_t>(), format_wall(about.time_ms));
  if (!about.key.empty())
    text += "\nit contains the master's secret key: anyone who can read it can impersonate the master";
  out.note(text);
}

// Loads a backup file completely, as a master would, and prints a summary.
Result<int> check(Session& session, const std::string& path) {
  warn_of_backups_set_aside(session, path);
  Result<LocalSource> source = path == "-" ? LocalSource::borrowed(session.out().streams().input, "-", interrupted)
                                           : LocalSource::open(master::backup_file_at(path), true);
  if (!source) return fail(std::move(source));
  master::StateLoader loader(master::kChunkSize);
  master::CheckpointDecoder decoder(
      [&](master::PieceKind kind, std::string_view piece) { return loader.add(kind, piece); });
  std::optional<master::MasterState> state;
  const auto apply = [&](const std::vector<master::LogRecord>& records) -> Result<> {
    if (!state) {
      if (Result<> whole = decoder.finish(); !whole) return whole;
      Result<master::MasterState> loaded = loader.finish();
      if (!loaded) return fail(std::move(loaded));
      state.emplace(std::move(*loaded));
    }
    return master::apply_entries(*state, records);
  };
  master::BackupDecoder backup([&](std::string_view bytes) { return decoder.feed(bytes); }, apply);
  Result<> good;
  while (good) {
    Result<std::string> piece = source->read();
    if (!piece) return fail(std::move(piece));
    if (piece->empty()) break;
    good = backup.feed(*piece);
  }
  if (good) good = backup.finish();
  if (good) good = apply({});
  if (!good) {
    const bool damaged = good.error().code == Code::malformed;
    return fail(damaged ? Code::corrupt : good.error().code, "{}: {}", path, good.error().message);
  }
  if (const std::string torn = backup.describe_torn_end(); !torn.empty()) session.warn(torn);
  BackupAbout about = backup.about();
  about.size += backup.log().end;
  if (std::exchange(about.index, state->index()) != state->index()) about.time_ms = state->shown_time();
  print(session.out(), path, about,
        {{"files", state->names().files()},
         {"directories", state->names().directories()},
         {"chunks", state->chunks().size()}});
  return kOk;
}

Result<int> run_backup(Session& session, const Arguments& arguments) {
  const std::string& path = arguments[0];
  if (arguments.has("check")) return check(session, path);
  for (int attempt = 1;; ++attempt) {
    Result<Sink> sink = Sink::open(session, path, arguments.has("force"));
    if (!sink) return fail(std::move(sink));
    Result<BackupAbout> made = fetch(session, *sink);
    if (made) {
      if (sink->is_file() || !session.out().json()) print(session.out(), path, *made, Json::object());
      return kOk;
    }
    if (made.error().code != Code::not_found) return fail(std::move(made));
    if (!sink->is_file() || attempt == kTries) return fail(Code::unavailable, "{}; {}", made.error().message, kChanged);
  }
}

}  // namespace

const Command kBackup{
    .name = "backup",
    .group = "Backup and recovery",
    .usage = "[-f] FILE",
    .summary = "save the master's metadata to a file",
    .help =
        "The backup contains the namespace and the locations of all chunks. File contents\n"
        "stay on the chunkservers and are not included. The cluster remains available,\n"
        "and the backup includes every change that was acknowledged before the command\n"
        "started. FILE appears only when it is complete and synced to disk. Use - for\n"
        "standard output.\n"
        "In a cluster with keys, the backup contains the master's secret key, so store it\n"
        "securely. Use `restore FILE` to create a master from it. That command and\n"
        "--check also accept the directory of a master's setting backup_to.\n"
        "Example: backup /mnt/usb/gfs.backup",
    .options = {{'f', "force", "", "overwrite FILE"},
                {0, "check", "", "only read FILE, describe it and verify its integrity"}},
    .arguments_min = 1,
    .arguments_max = 1,
    .run = run_backup,
    .takes = {Takes::local},
};

}  // namespace gfs::cli
