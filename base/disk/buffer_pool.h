// BufferPool: page-aligned memory for bytes read from disks. It reuses buffers instead of allocating new ones.
//
// A buffer returns to its pool when the last Bytes on it is destroyed, on any thread. The pool keeps at most `kept_max`
// bytes of idle memory; its users limit what is in use. shrink() frees what the load does not need.
//
// Safe on every thread. Buffers keep the pool alive.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

namespace gfs {

class BufferPool : public std::enable_shared_from_this<BufferPool> {
 public:
  static std::shared_ptr<BufferPool> create(std::size_t kept_max = std::size_t{64} << 20);
  ~BufferPool();

  // At least `size` bytes with undefined content.
  std::shared_ptr<std::uint8_t> take(std::size_t size);

  std::size_t kept() const;  // idle bytes

  static constexpr std::size_t kKeptMin = 256 << 10;
  // Frees the buffers that were idle all the time since the last call, while more than kKeptMin bytes are.
  void shrink();

  struct Figures {
    std::size_t used = 0, idle = 0, idle_max = 0;  // bytes
    std::uint64_t reused = 0, allocated = 0;       // buffers, so far
  };
  Figures figures() const;

 private:
  // Small buffers are for records and checksums, large ones for data. Still larger ones are not kept.
  static constexpr std::array<std::size_t, 3> kClasses{4096, std::size_t{64} << 10, std::size_t{1} << 20};

  explicit BufferPool(std::size_t kept_max) : kept_max_(kept_max) {}
  void give_back(std::uint8_t* memory, std::size_t size_class);

  const std::size_t kept_max_;
  mutable std::mutex mutex_;
  std::size_t kept_ = 0, used_ = 0;
  std::uint64_t reused_ = 0, allocated_ = 0;
  std::array<std::size_t, kClasses.size()> fewest_{};  // idle ones, since shrink()
  std::array<std::vector<std::uint8_t*>, kClasses.size()> idle_;
};

}  // namespace gfs
