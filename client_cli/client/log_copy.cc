#include "client_cli/client/log_copy.h"

#include <map>
#include <optional>
#include <utility>

#include "base/probe.h"
#include "client_cli/client/append/appender.h"
#include "client_cli/client/filesystem_parts.h"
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
  const auto& file = static_cast<const OpenFile&>(log);
  std::string record(piece.bytes.view());
  for (RecordFound found = record_at(record); found.what == RecordFound::What::unfinished; found = record_at(record)) {
    const std::uint64_t next = piece.offset + record.size();
    if (file.map().stored_size(next) % file.context().master.chunk_size() == 0) break;
    const Written more = co_await log.read_written(next);
    if (more.bytes.empty() || more.offset != next) break;
    record += more.bytes.view().substr(0, found.size - record.size());
  }
  piece.bytes = Bytes::of(std::move(record));
  co_return piece;
}

struct LogWriter::Writing {
  explicit Writing(ChunkWriter& given) : chunks(given) {}

  bool has_room(std::uint64_t size, std::uint64_t window) const {
    std::uint64_t bytes = size;
    for (const auto& [address, length] : in_flight) bytes += length;
    return in_flight.empty() || (in_flight.size() < kLogAppendsInFlight && bytes <= window);
  }

  ChunkWriter& chunks;  // of the Filesystem, because its shared requests to the master outlive this writer
  std::shared_ptr<FileAppender> appender;            // for the chunk in which the file ends
  std::map<std::uint64_t, std::uint64_t> in_flight;  // the sizes of the appends, by address
  std::optional<Error> failed;                       // of the first append that failed
  WaitList<> settled;
  TaskGroup tasks;
};

Task<std::unique_ptr<LogWriter>> LogWriter::open(Filesystem& filesystem, std::string path) {
  std::shared_ptr<File> file = co_await filesystem.open(std::move(path), Filesystem::Open::create);
  co_return std::make_unique<LogWriter>(std::static_pointer_cast<OpenFile>(std::move(file)), filesystem.parts().writer);
}

LogWriter::LogWriter(std::shared_ptr<OpenFile> file, ChunkWriter& chunks)
    : file_(std::move(file)), end_(file_->info().end_address()), writing_(std::make_unique<Writing>(chunks)) {}

LogWriter::~LogWriter() = default;

const FileInfo& LogWriter::info() const { return file_->info(); }

Task<> LogWriter::append(std::uint64_t address, Bytes bytes, std::uint64_t gaps) {
  Context& context = file_->context();
  const std::uint64_t chunk_size = context.master.chunk_size();
  const std::uint64_t size = bytes.size();
  co_await check_range(address, size, chunk_size);
  const bool later_chunk = address > end_ && address % chunk_size == 0;
  if ((address != end_ && !later_chunk) || size == 0 || address % chunk_size + size > chunk_size) {
    co_await fail(Code::invalid_argument, "{} ends at byte {} and has chunks of {} bytes: cannot append {} bytes at {}",
                  info().path, end_, chunk_size, size, address);
  }
  if (address > 0 && address % chunk_size == 0)
    co_await skip_to(static_cast<std::uint32_t>(address / chunk_size), gaps);
  while (!writing_->failed && !writing_->has_room(size, context.settings.window)) co_await writing_->settled.wait();
  if (writing_->failed) co_await fail(Error(*writing_->failed));
  if (!writing_->appender) {
    const AppendOptions options{.in_flight = kLogAppendsInFlight, .kind = AppendKind::unknown};
    writing_->appender = std::make_shared<FileAppender>(context, writing_->chunks, info(), options);
  }
  Result<Future<Appended>> queued = writing_->appender->append_at(address, std::move(bytes));
  if (!queued) co_await fail(std::move(queued));
  end_ = address + size;
  writing_->in_flight.emplace(address, size);
  writing_->tasks.spawn(settle(address, *std::move(queued)));
}

Task<> LogWriter::settle(std::uint64_t address, Future<Appended> appended) {
  const auto wait_for = [](Future<Appended> future) -> Task<Appended> { co_return co_await std::move(future); };
  const Result<Appended> done = co_await wait_for(std::move(appended)).outcome();
  // Later appends fail only because this one did, so its error must be recorded first.
  while (!done && writing_->in_flight.begin()->first < address) co_await writing_->settled.wait();
  if (!done && !writing_->failed)
    writing_->failed = (co_await explain(done.error(), address).outcome()).value_or(done.error());
  writing_->in_flight.erase(address);
  writing_->settled.tell();
}

Task<Error> LogWriter::explain(Error error, std::uint64_t address) {
  if (error.code != Code::conflict) co_return error;
  const std::uint64_t chunk_size = file_->context().master.chunk_size();
  const ChunkAt at{info().inode, static_cast<std::uint32_t>(address / chunk_size), info().path};
  const std::optional<bus::ChunkLayout> chunk = co_await writing_->chunks.look(at, file_->context().deadline());
  if (!chunk || !chunk->sealed || chunk->length > address % chunk_size) co_return error;
  co_return Error{Code::sealed, fmt::format("{} is sealed before byte {} of the file", at.text(), address), {}};
}

Task<> LogWriter::sync() {
  Context& context = file_->context();
  const std::uint64_t end = end_;
  const std::string what = "sync of " + info().path;
  if (!info().appends && end == info().end_address()) {
    bus::LocateForAppend mark{info().inode};  // makes the file a log, as the first append would
    (void)co_await context.master.change_aside(std::move(mark), what, context.deadline());
  }
  if (end <= info().begin_address()) co_return;
  const std::uint64_t stored = co_await sync_through(end);
  if (stored < end) co_await fail(Code::conflict, "{}: the file ends at byte {}, not at {}", what, stored, end);
  bus::SetSize size{info().inode, end, true, bus::SetSize::kNowhere};
  (void)co_await context.master.change_aside(std::move(size), what, context.deadline());
}

// Earlier chunks were synced when they were sealed. The last one may also hold unsynced bytes of an earlier writer.
Task<std::uint64_t> LogWriter::sync_through(std::uint64_t end) {
  while (!writing_->in_flight.empty() && writing_->in_flight.begin()->first < end) co_await writing_->settled.wait();
  if (writing_->failed) co_await fail(Error(*writing_->failed));
  Context& context = file_->context();
  const std::uint64_t chunk_size = context.master.chunk_size();
  const ChunkAt last{info().inode, static_cast<std::uint32_t>((end - 1) / chunk_size), info().path};
  const std::optional<bus::ChunkLayout> chunk = co_await writing_->chunks.look(last, context.deadline());
  std::optional<std::uint64_t> length;
  if (chunk)
    length = chunk->sealed ? chunk->length : co_await writing_->chunks.sync(last, chunk->handle, context.deadline());
  co_return last.index* chunk_size + length.value_or(0);
}

Task<> LogWriter::skip_to(std::uint32_t index, std::uint64_t gaps) {
  // A seal is permanent, so first make sure that a power failure cannot shorten the chunk any more.
  const std::uint64_t stored = end_ > info().begin_address() ? co_await sync_through(end_) : end_;
  if (stored != end_) co_await fail(Code::conflict, "{} ends at byte {}, not at {}", info().path, stored, end_);
  writing_->appender.reset();
  Context& context = file_->context();
  const std::string what = fmt::format("continuing {} in chunk {}", info().path, index);
  for (std::optional<std::uint32_t> before;;) {
    bus::LocateForAppend ask{.inode = info().inode, .first = index, .gaps = gaps};
    const bus::LocateForAppend::Reply last = co_await context.master.change_aside(ask, what, context.deadline());
    if (last.layout.index >= index) break;
    if (std::exchange(before, last.layout.index) == last.layout.index)
      co_await fail(Code::malformed, "{}: the master stays at chunk {}", what, last.layout.index);
  }
  PROBE("the copy of a log continued in a later chunk");
}

}  // namespace gfs::client
