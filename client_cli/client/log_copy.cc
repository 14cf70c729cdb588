#include "client_cli/client/log_copy.h"

#include <utility>

#include "base/probe.h"
#include "client_cli/client/append/appender.h"
#include "client_cli/client/io/open_file.h"
#include "client_cli/client/record_format.h"

namespace gfs::client {

namespace {

constexpr std::size_t kLogAppendsInFlight = 16;

// The offset of a record that `bytes` ends in the middle of; the size of `bytes` if there is none.
std::size_t last_record_border(std::string_view bytes) {
  std::size_t at = next_magic(bytes, 0);
  while (at < bytes.size()) {
    const RecordFound found = record_at(bytes.substr(at));
    if (found.what == RecordFound::What::unfinished) break;
    at = next_magic(bytes, at + (found.what == RecordFound::What::record ? found.size : 1 + found.looked));
  }
  return at;
}

}  // namespace

Task<Written> read_log(File& log, std::uint64_t offset) {
  Written piece = co_await log.read_written(offset);
  const std::size_t border = last_record_border(piece.bytes.view());
  if (border > 0 || piece.bytes.empty()) {
    piece.bytes = piece.bytes.slice(0, border);
    co_return piece;
  }
  // A record is committed atomically and within one chunk. If the rest is not there, the bytes only look like a record.
  const std::uint64_t chunk_size = static_cast<OpenFile&>(log).context().master.chunk_size();
  std::string record(piece.bytes.view());
  for (RecordFound found = record_at(record); found.what == RecordFound::What::unfinished; found = record_at(record)) {
    const std::uint64_t next = piece.offset + record.size();
    if (next % chunk_size == 0) break;
    const Written more = co_await log.read_written(next);
    if (more.bytes.empty() || more.offset != next) break;
    record += more.bytes.view().substr(0, found.size - record.size());
  }
  piece.bytes = Bytes::of(std::move(record));
  co_return piece;
}

struct LogWriter::Writing {
  explicit Writing(Context& context) : chunks(context) {}

  ChunkWriter chunks;
  std::shared_ptr<FileAppender> appender;  // for the chunk in which the file ends
};

Task<std::unique_ptr<LogWriter>> LogWriter::open(Filesystem& filesystem, std::string path) {
  std::shared_ptr<File> file = co_await filesystem.open(std::move(path), Filesystem::Open::create);
  co_return std::make_unique<LogWriter>(std::static_pointer_cast<OpenFile>(std::move(file)));
}

LogWriter::LogWriter(std::shared_ptr<OpenFile> file)
    : file_(std::move(file)),
      writing_(std::make_unique<Writing>(file_->context())),
      end_(file_->size()),
      appends_(file_->info().appends) {}

LogWriter::~LogWriter() = default;

const FileInfo& LogWriter::info() const { return file_->info(); }

Task<> LogWriter::append(std::uint64_t offset, Bytes bytes) { return guarded(send(offset, std::move(bytes))); }

Task<> LogWriter::sync() { return guarded(sync_end()); }

Task<> LogWriter::guarded(Task<> step) {
  if (failed_) co_await fail(Error(*failed_));
  failed_ = Error{Code::cancelled, fmt::format("{}: an earlier call on this log has not completed", info().path), {}};
  Result<> done = co_await std::move(step).outcome();
  failed_ = done ? std::nullopt : std::optional(done.error());
  co_await std::move(done);
}

Task<> LogWriter::send(std::uint64_t offset, Bytes bytes) {
  Context& context = file_->context();
  const std::uint64_t chunk_size = context.master.chunk_size();
  const std::uint64_t size = bytes.size();
  co_await check_range(offset, size, chunk_size);
  const bool later_chunk = offset > end_ && offset % chunk_size == 0;
  if ((offset != end_ && !later_chunk) || size == 0 || offset % chunk_size + size > chunk_size) {
    co_await fail(Code::invalid_argument, "{} ends at byte {} and has chunks of {} bytes: cannot append {} bytes at {}",
                  info().path, end_, chunk_size, size, offset);
  }
  if (offset > 0 && offset % chunk_size == 0) co_await skip_to(static_cast<std::uint32_t>(offset / chunk_size));
  while (!sent_.empty() && (sent_.size() >= kLogAppendsInFlight || bytes_in_flight_ + size > context.settings.window))
    co_await settle_oldest();
  if (!writing_->appender) {
    const AppendOptions options{.in_flight = kLogAppendsInFlight};
    writing_->appender = std::make_shared<FileAppender>(context, writing_->chunks, info(), options);
  }
  Result<Future<Appended>> queued = writing_->appender->append_at(offset, std::move(bytes));
  if (!queued) co_await fail(std::move(queued));
  sent_.push_back({offset, size, *std::move(queued)});
  bytes_in_flight_ += size;
  end_ = offset + size;
  appends_ = true;
}

Task<> LogWriter::settle_oldest() {
  Sent oldest = std::move(sent_.front());
  sent_.pop_front();
  bytes_in_flight_ -= oldest.size;
  const auto wait_for = [](Future<Appended> done) -> Task<Appended> { co_return co_await std::move(done); };
  Result<Appended> appended = co_await wait_for(std::move(oldest.done)).outcome();
  if (appended) co_return;
  Error error = co_await explain(std::move(appended).error(), oldest.offset);
  co_await fail(std::move(error));
}

Task<Error> LogWriter::explain(Error error, std::uint64_t offset) {
  if (error.code != Code::conflict) co_return error;
  const std::uint64_t chunk_size = file_->context().master.chunk_size();
  const ChunkAt at{info().inode, static_cast<std::uint32_t>(offset / chunk_size), info().path};
  const std::optional<bus::ChunkLayout> chunk = co_await writing_->chunks.look(at, file_->context().deadline());
  if (!chunk || !chunk->sealed || chunk->length > offset % chunk_size) co_return error;
  co_return Error{Code::sealed, fmt::format("{} is sealed before byte {} of the file", at.text(), offset), {}};
}

// Earlier chunks were synced when they were sealed. The last one may also hold unsynced bytes of an earlier writer.
Task<> LogWriter::sync_end() {
  while (!sent_.empty()) co_await settle_oldest();
  Context& context = file_->context();
  const std::string what = "sync of " + info().path;
  if (!appends_) {
    bus::LocateForAppend mark{info().inode};
    (void)co_await context.master.change_aside(std::move(mark), what, context.deadline());
    appends_ = true;
  }
  if (end_ <= info().begin) co_return;
  const std::uint64_t chunk_size = context.master.chunk_size();
  const ChunkAt last{info().inode, static_cast<std::uint32_t>((end_ - 1) / chunk_size), info().path};
  const std::optional<bus::ChunkLayout> chunk = co_await writing_->chunks.look(last, context.deadline());
  std::optional<std::uint64_t> length;
  if (chunk)
    length = chunk->sealed ? chunk->length : co_await writing_->chunks.sync(last, chunk->handle, context.deadline());
  const std::uint64_t stored = last.index * chunk_size + length.value_or(0);
  if (stored != end_) co_await fail(Code::conflict, "{}: the file ends at byte {}, not at {}", what, stored, end_);
  bus::SetSize size{info().inode, end_, true, bus::SetSize::kNowhere};
  (void)co_await context.master.change_aside(std::move(size), what, context.deadline());
}

Task<> LogWriter::skip_to(std::uint32_t index) {
  // A seal is permanent, so first make sure that a power failure cannot shorten the chunk any more.
  if (end_ > info().begin) co_await sync_end();
  writing_->appender.reset();
  Context& context = file_->context();
  const std::string what = fmt::format("continuing {} in chunk {}", info().path, index);
  for (std::optional<std::uint32_t> before;;) {
    bus::LocateForAppend ask{.inode = info().inode, .first = index};
    const bus::LocateForAppend::Reply last = co_await context.master.change_aside(ask, what, context.deadline());
    if (last.layout.index >= index) break;
    if (std::exchange(before, last.layout.index) == last.layout.index)
      co_await fail(Code::wrong_version, "{}: the master cannot do that; upgrade it to 0.4.0 or later", what);
  }
  PROBE("the copy of a log continued in a later chunk");
}

}  // namespace gfs::client
