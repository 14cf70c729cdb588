// The format of PendingCopy in a checkpoint.
//
//   first piece   := source  target  named u8  client  sequence u64  digest u32  every u64  time u64  head u64  chunks u64
//   other pieces  := row...
//   row           := directory u64  copy u64  after      an open directory, in the order of the stack
//                  | inode u64  0 u64                    an inode that has moved
#include "master/state/namespace/pending_copy.h"

#include "base/encoding/little_endian.h"

namespace gfs::master {

namespace {

constexpr std::size_t kPieceFull = 16 << 10;

}  // namespace

std::vector<std::string> PendingCopy::freeze() const {
  std::vector<std::string> pieces(1);
  std::string& first = pieces.front();
  put_text(first, request.source);
  put_text(first, request.target);
  put(first, static_cast<std::uint8_t>(request.named));
  put_uuid(first, request.id.client);
  put(first, request.id.sequence);
  put(first, request.digest);
  put(first, static_cast<std::uint64_t>(request.every));
  put(first, static_cast<std::uint64_t>(time));
  put(first, head.value);
  put(first, chunks);
  const auto add_row = [&pieces](InodeId inode, InodeId copy) {
    if (pieces.size() == 1 || pieces.back().size() >= kPieceFull) pieces.emplace_back();
    put(pieces.back(), inode.value);
    put(pieces.back(), copy.value);
  };
  for (const InodeId directory : stack) {
    add_row(directory, open.at(directory).copy);
    put_text(pieces.back(), open.at(directory).after);
  }
  for (const InodeId inode : moved) add_row(inode, {});
  return pieces;
}

Result<> PendingCopy::load(std::string_view piece, std::optional<PendingCopy>& copy) {
  ByteReader reader(piece);
  if (!copy) {
    CopyRequest& request = copy.emplace().request;
    request.source = reader.text();
    request.target = reader.text();
    request.named = reader.number<std::uint8_t>() != 0;
    request.id.client = reader.uuid<ClientId>();
    request.id.sequence = reader.number<std::uint64_t>();
    request.digest = reader.number<std::uint32_t>();
    request.every = static_cast<WallMs>(reader.number<std::uint64_t>());
    copy->time = static_cast<WallMs>(reader.number<std::uint64_t>());
    copy->head = InodeId{reader.number<std::uint64_t>()};
    copy->chunks = reader.number<std::uint64_t>();
  }
  while (!reader.failed() && !reader.done()) {
    const InodeId inode{reader.number<std::uint64_t>()};
    const InodeId its_copy{reader.number<std::uint64_t>()};
    if (its_copy.value == 0) {
      copy->moved.insert(inode);
      continue;
    }
    if (!copy->open.emplace(inode, OpenDirectory{its_copy, std::string(reader.text())}).second)
      return fail(Code::malformed, "the unfinished snapshot lists directory {} twice", inode);
    copy->stack.push_back(inode);
  }
  if (reader.failed()) return fail(Code::malformed, "the record of the unfinished snapshot is cut off");
  return {};
}

std::string PendingCopy::dump() const {
  std::string text =
      fmt::format("copying {} to {} {} for {} {:08x} every {} at {}: {} with {} chunks\n", request.source,
                  request.target, request.named, request.id.text(), request.digest, request.every, time, head, chunks);
  for (const InodeId directory : stack)
    text += fmt::format("  {} to {} after {}\n", directory, open.at(directory).copy, open.at(directory).after);
  for (const InodeId inode : moved) text += fmt::format("  {} has moved\n", inode);
  return text;
}

}  // namespace gfs::master
