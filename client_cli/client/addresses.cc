#include "client_cli/client/addresses.h"

#include "client_cli/client/filesystem_parts.h"
#include "client_cli/client/io/open_file.h"

namespace gfs::client {

Task<std::shared_ptr<File>> open_by_address(Filesystem& filesystem, std::string path) {
  Admin::Parts& parts = filesystem.parts();
  const Instant deadline = parts.context.deadline();
  FileInfo info = co_await parts.find_file(std::move(path), deadline, MasterClient::AnswerFrom::any);
  parts.context.layouts.drop_file(info.inode);
  const ChunkReader::End end = co_await parts.measure(&info, ChunkReader::For::reading, deadline);
  info.size += std::exchange(info.gaps, 0);
  info.begin += std::exchange(info.expired_gaps, 0);
  FileMap map(filesystem.chunk_size(), {}, info.begin, 0);
  co_return parts.handles.give(std::make_shared<OpenFile>(parts.context, parts.reader, parts.writer, std::move(info),
                                                          OpenFile::For::reading_by_address, end, std::move(map)));
}

Task<std::uint64_t> convert_old_offset(Filesystem& filesystem, std::string path, std::uint64_t old_offset) {
  const std::shared_ptr<File> opened = co_await filesystem.open(path, Filesystem::Open::read);
  const auto& file = static_cast<const OpenFile&>(*opened);
  const FileMap& map = file.map();
  if (old_offset > 0 && old_offset < map.begin()) {
    co_await fail(Code::not_kept, "the old offset {} of {} has expired; the file now begins at offset {}", old_offset,
                  path, map.shown_size(map.begin()));
  }
  if (map.shown_size(old_offset) > file.size()) {
    co_await fail(file.in_doubt() ? Code::unavailable : Code::invalid_argument,
                  "the old offset {} is beyond the end of {}, whose old size is {}", old_offset, path,
                  file.end_address());
  }
  co_return map.shown_size(old_offset);
}

}  // namespace gfs::client
