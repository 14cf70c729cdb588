#include "master/state/unfinished_cuts.h"

#include "base/encoding/little_endian.h"
#include "base/map_lookup.h"

namespace gfs::master {

Result<> UnfinishedCuts::add(InodeId file, const Cut& cut) {
  if (files_.size() >= kFilesMax && !files_.contains(file))
    return fail(Code::overloaded, "{} files are already being truncated", files_.size());
  files_[file] = cut;
  return {};
}

const UnfinishedCuts::Cut* UnfinishedCuts::find(InodeId file) const { return find_or_null(files_, file); }

std::string UnfinishedCuts::freeze() const {
  std::string piece;
  for (const auto& [file, cut] : files_) {
    put(piece, file.value);
    put(piece, cut.size);
    put(piece, cut.chunk.value);
    put(piece, static_cast<std::uint64_t>(cut.ctime_ns));
    put_uuid(piece, cut.request.client);
    put(piece, cut.request.sequence);
    put(piece, cut.digest);
  }
  return piece;
}

Result<> UnfinishedCuts::load(std::string_view piece) {
  for (ByteReader reader(piece); !reader.done();) {
    const InodeId file{reader.u64()};
    Cut cut;
    cut.size = reader.u64();
    cut.chunk = ChunkHandle{reader.u64()};
    cut.ctime_ns = static_cast<std::int64_t>(reader.u64());
    cut.request.client = reader.uuid<ClientId>();
    cut.request.sequence = reader.u64();
    cut.digest = reader.number<std::uint32_t>();
    if (reader.failed() || !add(file, cut)) return fail(Code::malformed, "the unfinished truncations are damaged");
  }
  return {};
}

std::string UnfinishedCuts::dump() const {
  std::string text;
  for (const auto& [file, cut] : files_) {
    text += fmt::format("cut of {} to {} in {} at {} by {} {:08x}\n", file, cut.size, cut.chunk, cut.ctime_ns,
                        cut.request, cut.digest);
  }
  return text;
}

}  // namespace gfs::master
