#include "master/files/backup/restore.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "base/log.h"
#include "base/runtime/unique_fd.h"
#include "bus/security/roles.h"

namespace gfs::master {

namespace {

const std::string kMarker = "restoring";
constexpr std::size_t kPiece = 512 << 10;

// A plain file of this machine.
class LocalFile {
 public:
  explicit LocalFile(int descriptor) : descriptor_(descriptor) {}

  Result<Bytes> read(std::uint64_t offset, std::uint64_t size) const {
    std::string piece(std::min<std::uint64_t>(size, kPiece), '\0');
    std::size_t have = 0;
    while (have < piece.size()) {
      const ssize_t got =
          ::pread(descriptor_.get(), piece.data() + have, piece.size() - have, static_cast<off_t>(offset + have));
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) return fail(Code::io_error, "cannot be read: {}", std::strerror(errno));
      if (got == 0) break;
      have += static_cast<std::size_t>(got);
    }
    piece.resize(have);
    return Bytes::of(std::move(piece));
  }

 private:
  const UniqueFd descriptor_;
};

Result<std::shared_ptr<LocalFile>> open_file(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (descriptor < 0) {
    const Code code = errno == ENOENT ? Code::not_found : errno == EACCES ? Code::not_allowed : Code::io_error;
    return fail(code, "{}", std::strerror(errno));
  }
  auto file = std::make_shared<LocalFile>(descriptor);
  struct stat status{};
  if (::fstat(descriptor, &status) != 0 || !S_ISREG(status.st_mode))
    return fail(Code::invalid_argument, "it is not a plain file");
  return file;
}

Result<std::shared_ptr<const Backup>> read_backup(const std::string& path) {
  Result<std::shared_ptr<LocalFile>> file = open_file(path);
  if (!file) return fail(std::move(file));
  return verify_backup([file = *file](std::uint64_t offset) { return file->read(offset, kPiece); });
}

// Returns the log entries of a backup, piece by piece.
class BackupEntries {
 public:
  explicit BackupEntries(const Backup& backup) : backup_(backup) {}

  // Returns none at the end.
  Result<std::vector<LogRecord>> next() {
    while (backup_.read_file && records_.empty()) {
      const Result<Bytes> piece = backup_.read_file(at_);
      if (!piece) return fail(Error(piece.error()));
      if (Result<> good = piece->empty() ? decoder_.finish() : decoder_.feed(piece->view()); !good)
        return fail(std::move(good));
      if (piece->empty()) break;
      at_ += piece->size();
    }
    return std::exchange(records_, {});
  }

 private:
  const Backup& backup_;
  std::uint64_t at_ = 0;
  std::vector<LogRecord> records_;
  BackupDecoder decoder_{[](std::string_view) { return Result<>(); },
                         [this](const std::vector<LogRecord>& records) {
                           records_ = records;
                           return Result<>();
                         }};
};

Task<> append_entries(LogStore& log, const Backup& backup) {
  for (BackupEntries entries(backup);;) {
    const std::vector<LogRecord> records = co_await entries.next();
    if (records.empty()) co_return;
    std::vector<std::string> ops;
    for (const LogRecord& record : records) ops.push_back(record.op.str());
    log.set_term(std::max(log.term(), records.back().header.term));
    (void)co_await log.append(std::move(ops));
  }
}

Task<> remove_folder(Disk& disk, std::string folder) {
  const bool there = co_await disk.exists(folder);
  if (!there) co_return;
  std::vector<Disk::Entry> entries = co_await disk.list_names(folder);
  for (const Disk::Entry& entry : entries) co_await disk.remove(folder + "/" + entry.name);
  co_await disk.remove(folder);
}

Task<bool> is_unfinished(Disk& disk) {
  const bool begun = co_await disk.exists(kMarker), ended = co_await kIdentityFile.exists(disk);
  co_return begun && !ended;
}

}  // namespace

Result<std::shared_ptr<const Backup>> verify_backup(ReadBackupFile read) {
  CheckpointDecoder checkpoint([](PieceKind, std::string_view) { return Result<>(); });
  BackupDecoder decoder([&](std::string_view bytes) { return checkpoint.feed(bytes); });
  for (std::uint64_t at = 0;;) {
    const Result<Bytes> piece = read(at);
    if (!piece) return fail(Error(piece.error()));
    if (piece->empty()) break;
    if (Result<> sound = decoder.feed(piece->view()); !sound) return fail(std::move(sound));
    at += piece->size();
  }
  if (Result<> whole = decoder.finish(); !whole) return fail(std::move(whole));
  if (Result<> whole = checkpoint.finish(); !whole) return fail(std::move(whole));
  const BackupAbout& about = decoder.about();
  const CheckpointHeader& header = checkpoint.header();
  if (header.cluster != about.cluster || header.epoch != about.epoch || header.index != about.index)
    return fail(Code::corrupt, "its header does not match its content");
  if (const std::string torn = decoder.describe_torn_end(); !torn.empty())
    log::warn("backup_end_ignored", {{"why", torn}});
  const auto part = [&read](std::uint64_t begin, std::uint64_t size) {
    return [read, begin, size](std::uint64_t offset) -> Result<Bytes> {
      Result<Bytes> piece = offset < size ? read(begin + offset) : Bytes();
      return piece && piece->size() > size - offset ? piece->slice(0, size - offset) : piece;
    };
  };
  Backup backup{about, part(decoder.begins_at(), about.size)};
  if (decoder.is_continuous()) backup.read_file = part(0, decoder.log_begins_at() + decoder.log().end);
  return std::make_shared<const Backup>(std::move(backup));
}

std::string backup_file_at(const std::string& path) {
  std::error_code unknown;
  return std::filesystem::is_directory(path, unknown) ? (std::filesystem::path(path) / kCurrentBackup).string() : path;
}

std::vector<std::string> backups_set_aside(const std::string& path) {
  std::vector<std::string> names;
  std::error_code failed;
  for (std::filesystem::directory_iterator at(path, failed), end; !failed && at != end; at.increment(failed)) {
    if (at->path().filename().string().starts_with(kAsidePrefix)) names.push_back(at->path().filename());
  }
  std::ranges::sort(names);
  return names;
}

Result<> apply_entries(MasterState& state, const std::vector<LogRecord>& records) {
  for (const LogRecord& record : records) {
    if (record.op.empty()) continue;
    Result<Op> op = decode_op(record.op);
    if (!op) return fail(std::move(op));
    state.apply(*op, record.header.index);
  }
  (void)state.take_dropped();
  return {};
}

std::vector<std::string> describe_valid_keys(const MasterState& state) {
  std::vector<std::string> lines;
  for (const auto& [key, info] : state.keys().all()) {
    const bool is_used_invitation = info.role == bus::kGuest && !info.node.empty();
    // The other masters lose their keys with their membership.
    if (info.role == bus::kMaster || is_used_invitation || state.keys().find(key, state.last_time()) == nullptr)
      continue;
    const std::string_view role =
        info.role == bus::kGuest ? "invitation" : bus::name_of(static_cast<bus::Role>(info.role));
    lines.push_back(fmt::format("{} ({}) {}", info.name, role, key.text()));
  }
  std::ranges::sort(lines);
  return lines;
}

Result<std::shared_ptr<const Backup>> open_backup(const std::string& path) {
  Result<std::shared_ptr<const Backup>> backup = read_backup(backup_file_at(path));
  if (!backup) backup.error().message = fmt::format("the backup {}: {}", backup_file_at(path), backup.error().message);
  return backup;
}

Result<MasterState> load_backup(const Backup& backup, std::uint64_t chunk_size) {
  StateLoader loader(chunk_size);
  CheckpointDecoder decoder([&](PieceKind kind, std::string_view piece) { return loader.add(kind, piece); });
  Result<> good;
  for (std::uint64_t at = 0; good && at < backup.about.size;) {
    const Result<Bytes> piece = backup.read(at);
    if (!piece) return fail(Error(piece.error()));
    if (piece->empty()) break;
    at += piece->size();
    good = decoder.feed(piece->view());
  }
  if (good) good = decoder.finish();
  Result<MasterState> state = good ? loader.finish() : Result<MasterState>(fail(std::move(good)));
  for (BackupEntries entries(backup); state;) {
    const Result<std::vector<LogRecord>> records = entries.next();
    if (records && records->empty()) break;
    Result<> applied = records ? apply_entries(*state, *records) : fail(records.error());
    if (!applied) state = fail(std::move(applied));
  }
  if (!state) return fail(state.error().code, "the backup cannot be used: {}", state.error().message);
  return state;
}

Task<> check_restorable(Disk& disk) {
  const bool unfinished = co_await is_unfinished(disk);
  if (!unfinished) co_await check_empty(disk);
}

Task<std::unique_ptr<DiskLock>> lock_restorable(Disk& disk) {
  co_await check_restorable(disk);  // before the lock leaves its file in a directory that is not ours
  std::unique_ptr<DiskLock> lock = co_await disk.lock("LOCK");
  co_await check_restorable(disk);  // another process may have used it meanwhile
  co_return lock;
}

Task<> clear_unfinished(Disk& disk) {
  const bool unfinished = co_await is_unfinished(disk);
  if (!unfinished) co_return;
  co_await remove_folder(disk, "checkpoint");
  co_await remove_folder(disk, "log");
  co_await disk.sync_directory("");  // or a power cut could leave them without the marker
  co_await disk.remove(kMarker);
}

Task<Identity> restore(Disk& disk, CheckpointStore& checkpoints, LogStore& log, const Backup& backup,
                       std::uint64_t epoch) {
  if (co_await kIdentityFile.exists(disk)) co_await fail(Code::refused, "the directory already belongs to a master");
  std::shared_ptr<File> marker = co_await disk.open(kMarker, Disk::Mode::write);
  marker.reset();
  co_await disk.sync_directory("");
  const BackupAbout& about = backup.about;
  CheckpointStore::Fetch fetch = [&backup](std::uint64_t offset) -> Task<Bytes> {
    return [](Result<Bytes> piece) -> Task<Bytes> { co_return co_await std::move(piece); }(backup.read(offset));
  };
  co_await checkpoints.take(about.index, std::move(fetch));
  co_await checkpoints.keep_taken(about.index);
  co_await log.begin_after(about.cluster, about.epoch, about.index);
  co_await append_entries(log, backup);
  const Identity identity{about.cluster, epoch, false};
  co_await save_identity(disk, identity);
  co_await disk.remove(kMarker);
  co_return identity;
}

}  // namespace gfs::master
