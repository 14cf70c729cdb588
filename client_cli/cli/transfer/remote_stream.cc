#include "client_cli/cli/transfer/remote_stream.h"

namespace gfs::cli {

Task<> RemoteReader::open_file(RemoteReader& reader, Filesystem& filesystem, std::string path,
                               std::optional<std::uint64_t> from) {
  reader.source_ = co_await client::CheckedFile::open(filesystem, std::move(path), reader.accept_);
  client::File& file = *reader.source_->file();
  reader.size_ = file.size();
  reader.start_ = from.value_or(file.info().begin);
  file.seek(reader.start_);
}

Task<Bytes> RemoteReader::next_piece(RemoteReader& reader) {
  Bytes piece = co_await reader.source_->next();
  if (piece.empty()) reader.warning_ = reader.source_->warning();
  co_return piece;
}

Result<> RemoteReader::open(const std::string& path, std::optional<std::uint64_t> from) {
  return session_.run<void>(
      [this, path, from](Filesystem& filesystem) { return open_file(*this, filesystem, path, from); });
}

Result<Bytes> RemoteReader::next() {
  Result<Bytes> piece = session_.run<Bytes>([this](Filesystem&) { return next_piece(*this); });
  if (!warning_.empty()) session_.warn(source_->file()->info().path + " " + warning_);
  return piece;
}

Result<> write_to_output(Session& session, const std::string& path, std::optional<std::uint64_t> from,
                         client::Accept accept) {
  RemoteReader reader(session, accept);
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
