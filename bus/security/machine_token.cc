#include "bus/security/machine_token.h"

#include <sodium.h>

#include <algorithm>

#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"

namespace gfs::bus {

namespace {

constexpr std::string_view kMachineTokenStart = "gfs1.";
constexpr int kUrlBase64 = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
constexpr std::size_t kSecretSize = 32, kCheckSize = 4, kMachinePartMax = 1 + 255 + kSecretSize + kCheckSize;

Error damaged_machine_token() {
  return with_advice(kBadTokenAdvice,
                     fail(Code::malformed,
                          "this token is incomplete: copy the whole line that `gfs-cli machine invite` printed"))
      .error();
}

// Fills in the name, and the master's secret if there is one.
bool read_machine_part(std::string_view text, MachineToken& token) {
  std::string bytes(kMachinePartMax, '\0');
  std::size_t size = 0;
  if (sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text.data(), text.size(), nullptr,
                        &size, nullptr, kUrlBase64) != 0 ||
      size <= kCheckSize)
    return false;
  const std::string_view checked(bytes.data(), size - kCheckSize);
  bool whole = ByteReader(std::string_view(bytes).substr(checked.size(), kCheckSize)).u32() == crc32c(checked);
  ByteReader in(checked);
  token.name = in.bytes(in.u8());
  if (checked.size() == 1 + token.name.size() + kSecretSize) {
    token.master = token.chunkserver;
    std::ranges::copy(in.bytes(kSecretSize), reinterpret_cast<char*>(token.master->secret.bytes.data()));
  }
  whole = whole && in.done() && !token.name.empty();
  sodium_memzero(bytes.data(), bytes.size());
  return whole;
}

}  // namespace

std::string MachineToken::text() const {
  std::string bytes;
  put(bytes, static_cast<std::uint8_t>(name.size()));
  bytes += name;
  if (master) bytes.append(reinterpret_cast<const char*>(master->secret.bytes.data()), kSecretSize);
  put(bytes, crc32c(bytes));
  std::string part(sodium_base64_ENCODED_LEN(bytes.size(), kUrlBase64), '\0');
  sodium_bin2base64(part.data(), part.size(), reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                    kUrlBase64);
  part.back() = '.';
  sodium_memzero(bytes.data(), bytes.size());
  return chunkserver.text().insert(kMachineTokenStart.size(), part);
}

Result<MachineToken> MachineToken::parse(std::string_view text) {
  std::string plain = unwrap_token(text);
  const std::size_t begin = kMachineTokenStart.size(), end = plain.find('.', begin);
  if (!plain.starts_with(kMachineTokenStart) || end == std::string::npos) return fail(damaged_machine_token());
  const std::string part = plain.substr(begin, end - begin);
  Result<Token> chunkserver = Token::parse(plain.erase(begin, end + 1 - begin));
  if (!chunkserver) return fail(damaged_machine_token());
  MachineToken token{{}, std::move(*chunkserver), {}};
  if (!read_machine_part(part, token)) return fail(damaged_machine_token());
  return token;
}

Result<Token> token_for(Role role, std::string_view text) {
  Result<MachineToken> machine = MachineToken::parse(text);
  if (!machine) return Token::parse(text);
  if (role == kChunkserver) return std::move(machine->chunkserver);
  if (role == kMaster && machine->master) return std::move(*machine->master);
  if (role == kMaster)
    return fail(Code::refused,
                "this token is only for the chunkserver of {0}; create one with `gfs-cli machine invite {0} --master`",
                machine->name);
  return fail(Code::refused, "this token is for the machine {}; use it there with `sudo gfs-cli setup join`",
              machine->name);
}

}  // namespace gfs::bus
