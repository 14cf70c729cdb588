#include "client_cli/cli/transfer/remote_stream.h"

#include "client_cli/client/io/open_file.h"

namespace gfs::cli {

Task<> RemoteReader::open_file(RemoteReader& reader, Filesystem& filesystem, std::string path,
                               std::optional<std::uint64_t> from) {
  Filesystem::Open how = Filesystem::Open::read;
  reader.file_ = co_await filesystem.open(std::move(path), how);
  reader.size_ = reader.file_->size();
  reader.start_ = from.value_or(reader.file_->info().begin);
  reader.file_->seek(reader.start_);
  if (reader.warns_) co_await reader.version_.emplace(filesystem, *reader.file_).begin();
}

Task<Bytes> RemoteReader::next_piece(RemoteReader& reader) {
  Bytes piece = co_await reader.file_->next();
  if (piece.empty() && reader.version_) reader.warning_ = co_await reader.version_->warning();
  co_return piece;
}

Task<> RemoteReader::drop(RemoteReader& reader) {
  reader.version_.reset();
  reader.file_.reset();
  co_return;
}

RemoteReader::~RemoteReader() {
  if (file_) (void)session_.run_to_end<void>([this](Filesystem&) { return drop(*this); });
}

Result<> RemoteReader::open(const std::string& path, std::optional<std::uint64_t> from) {
  Result<> opened = session_.run<void>(
      [this, path, from](Filesystem& filesystem) { return open_file(*this, filesystem, path, from); });
  if (!opened || !file_->in_doubt()) return opened;
  if (client::has_lost_end(*file_)) {
    session_.warn("the end of " + path + " is lost: no server has all of its last chunk");
  } else {
    session_.warn(path + " is shown as of its last sync; a server that is down may have more of it");
  }
  return opened;
}

Result<Bytes> RemoteReader::next() {
  Result<Bytes> piece = session_.run<Bytes>([this](Filesystem&) { return next_piece(*this); });
  if (!warning_.empty()) session_.warn(file_->info().path + " " + warning_);
  return piece;
}

Result<> write_to_output(Session& session, const std::string& path, std::optional<std::uint64_t> from, bool warns) {
  RemoteReader reader(session, warns);
  Result<> opened = reader.open(path, from);
  if (!opened) return opened;
  while (true) {
    Result<Bytes> piece = reader.next();
    if (!piece) return fail(std::move(piece));
    if (piece->empty()) return {};
    session.out().data(piece->view());
    Result<> written = session.out().flush();
    if (!written) return written;
  }
}

Task<> RemoteWriter::begin_target(RemoteWriter& writer, Filesystem& filesystem, NewFile::Settings settings) {
  const Filesystem::Finish how{settings.replace, settings.attributes};
  co_await writer.target_.emplace(filesystem, settings.name, how, settings.replicas).begin();
}

Task<> RemoteWriter::append_piece(RemoteWriter& writer, Bytes bytes) {
  co_await writer.target_->append(std::move(bytes));
}

Task<> RemoteWriter::finish_target(RemoteWriter& writer) { co_await writer.target_->finish(); }

Task<> RemoteWriter::drop(RemoteWriter& writer) {
  writer.target_.reset();
  co_return;
}

RemoteWriter::~RemoteWriter() {
  if (target_) (void)session_.run_to_end<void>([this](Filesystem&) { return drop(*this); });
}

Result<> RemoteWriter::begin(NewFile::Settings settings) {
  return session_.run<void>(
      [this, settings](Filesystem& filesystem) { return begin_target(*this, filesystem, settings); });
}

Result<> RemoteWriter::append(std::string piece) {
  Bytes bytes = Bytes::of(std::move(piece));
  return session_.run<void>([this, bytes](Filesystem&) { return append_piece(*this, bytes); });
}

Result<> RemoteWriter::finish() {
  return session_.run<void>([this](Filesystem&) { return finish_target(*this); });
}

}  // namespace gfs::cli
