// SimPage: one page of a simulated file. Copies share its bytes until one of them changes (copy-on-write), and so do
// full pages with the same bytes, e.g. of a chunk's replicas.
//
// Zeros are not stored: a page is `size()` bytes long, of which the last ones may be zeros without memory.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

namespace gfs {

class SimPage {
 public:
  static constexpr std::uint64_t kSize = 16 * 1024;

  std::uint64_t size() const { return size_; }
  // The byte at `index`; 0 beyond the end.
  std::uint8_t at(std::uint64_t index) const { return index < stored_ ? content_->bytes[index] : 0; }
  // Copies [from, from + size) to `out`, zeros for what is beyond the end.
  void read(std::uint64_t from, std::uint64_t size, char* out) const;

  // New bytes are zeros.
  void resize(std::uint64_t size);
  // Inside size().
  void write(std::uint64_t from, std::string_view bytes);
  // All size() bytes, to be changed. Valid until the next call on this page.
  std::uint8_t* change();
  // Shares the bytes with an equal page of this thread, if there is one. For full pages; worth it when they rarely change.
  void share_equal();

 private:
  struct Content {
    std::vector<std::uint8_t> bytes;
    bool registered = false;  // share_equal() gives it to equal pages
  };

  std::shared_ptr<Content> content_;  // may be longer than stored_; null while stored_ is 0
  std::uint32_t stored_ = 0;          // how many of its bytes belong to this page
  std::uint32_t size_ = 0;
};

}  // namespace gfs
