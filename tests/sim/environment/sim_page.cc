#include "tests/sim/environment/sim_page.h"

#include <algorithm>
#include <cstring>
#include <unordered_map>

#include "base/encoding/crc32c.h"

namespace gfs {

void SimPage::read(std::uint64_t from, std::uint64_t size, char* out) const {
  const std::uint64_t has = from < stored_ ? std::min(size, stored_ - from) : 0;
  if (has > 0) std::memcpy(out, content_->bytes.data() + from, has);
  std::memset(out + has, 0, size - has);
}

void SimPage::resize(std::uint64_t size) {
  size_ = static_cast<std::uint32_t>(size);
  stored_ = std::min(stored_, size_);
  if (stored_ == 0) content_.reset();
}

void SimPage::write(std::uint64_t from, std::string_view bytes) {
  if (from == 0 && bytes.size() >= stored_) content_.reset();  // no old byte stays
  if (!content_) stored_ = 0;
  std::memcpy(change() + from, bytes.data(), bytes.size());
}

std::uint8_t* SimPage::change() {
  if (content_.use_count() != 1) {
    auto own = std::make_shared<Content>();
    own->bytes.reserve(size_);
    if (stored_ > 0) own->bytes.assign(content_->bytes.begin(), content_->bytes.begin() + stored_);
    content_ = std::move(own);
  }
  std::vector<std::uint8_t>& bytes = content_->bytes;
  content_->registered = false;
  bytes.resize(stored_);  // what a shorter size cut off reads as zeros
  // Without a limit a growing page would get up to twice its size.
  if (size_ > bytes.capacity()) bytes.reserve(std::min<std::uint64_t>(kSize, 2 * std::uint64_t{size_}));
  bytes.resize(size_);
  stored_ = size_;
  return bytes.data();
}

void SimPage::share_equal() {
  if (stored_ != kSize || content_->registered) return;
  // Only searched, never walked to decide anything.
  thread_local std::unordered_map<std::uint32_t, std::weak_ptr<Content>> pages;
  thread_local std::size_t clean_at = 1024;
  if (pages.size() >= clean_at) {
    std::erase_if(pages, [](const auto& page) { return page.second.expired(); });
    clean_at = 2 * pages.size() + 1024;
  }
  std::weak_ptr<Content>& known = pages[crc32c(content_->bytes.data(), kSize)];
  const std::shared_ptr<Content> other = known.lock();
  if (other && other->registered && other->bytes == content_->bytes) {
    content_ = other;
  } else {
    known = content_;
    content_->registered = true;
  }
}

}  // namespace gfs
