#include "master/state/namespace/inode_texts.h"

#include "base/check.h"

namespace gfs::master {

namespace {

constexpr std::size_t kPieceMax = EntryMap::kNameMax - 1;

}  // namespace

void InodeTexts::add(InodeId inode, std::string_view text) {
  CHECK(!text.empty() && text.size() <= 255 * kPieceMax, "a text is checked before it is logged");
  for (std::size_t at = 0, number = 0; at < text.size(); at += kPieceMax, ++number) {
    std::string piece(1, static_cast<char>(number));
    rows_.insert(inode, piece += text.substr(at, kPieceMax), inode);
  }
}

std::string InodeTexts::find(InodeId inode) const {
  std::string text;
  rows_.walk(inode, {}, [&](InodeId, std::string_view piece, InodeId) {
    text += piece.substr(1);
    return true;
  });
  return text;
}

void InodeTexts::erase(InodeId inode) {
  std::vector<std::string> pieces;
  rows_.walk(inode, {}, [&](InodeId, std::string_view piece, InodeId) {
    pieces.emplace_back(piece);
    return true;
  });
  for (const std::string& piece : pieces) rows_.erase(inode, piece);
}

}  // namespace gfs::master
