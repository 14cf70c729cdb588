#include "bus/codec/codec_instances.h"

namespace gfs::bus {

PackBuffer& empty_pack_buffer() {
  thread_local PackBuffer buffer;
  buffer.clear();
  return buffer;
}

Bytes copy_of(const PackBuffer& buffer) {
  const std::string_view packed = buffer.view();
  std::shared_ptr<char[]> memory = std::make_shared_for_overwrite<char[]>(packed.size());
  std::memcpy(memory.get(), packed.data(), packed.size());
  const void* data = memory.get();
  return Bytes(std::move(memory), data, packed.size());
}

std::unexpected<Error> decoding_error(std::string_view name, const Unpacker& in, bool decoded) {
  if (decoded) return fail(Code::malformed, "{}: {} bytes after its end", name, in.left());
  return fail(Code::malformed, "{}: {} bytes do not decode, from byte {} on", name, in.offset() + in.left(),
              in.offset());
}

}  // namespace gfs::bus
