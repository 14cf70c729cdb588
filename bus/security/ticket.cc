#include "bus/security/ticket.h"

#include <sodium.h>

#include <algorithm>

#include "base/encoding/little_endian.h"

namespace gfs::bus {

namespace {

// A ticket is the base64 encoding of the issuing master's key, the terms, and one seal for each server.
constexpr std::size_t kSealSize = 16, kSealsMax = 32, kTextMax = 1024;
constexpr std::int64_t kSkewMs = 10'000;  // how far a server's view of the master's clock may lag
constexpr int kAlphabet = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
constexpr std::string_view kPurpose = "gfs ticket 1";

std::string_view bytes_of(const PublicKey& key) {
  return {reinterpret_cast<const char*>(key.bytes.data()), key.bytes.size()};
}

std::string terms_of(const Ticket& ticket) {
  std::string terms;
  put(terms, static_cast<std::uint64_t>(ticket.until_ms));
  put(terms, ticket.begin);
  put(terms, ticket.end);
  put(terms, static_cast<std::uint8_t>(ticket.changes));
  return terms;
}

std::string seal(const Secret& shared, const PublicKey& holder, const Ticket& ticket) {
  std::string sealed(kPurpose);
  sealed += bytes_of(holder);
  put(sealed, ticket.handle.value);
  sealed += terms_of(ticket);
  std::string out(kSealSize, '\0');
  crypto_generichash(reinterpret_cast<unsigned char*>(out.data()), out.size(),
                     reinterpret_cast<const unsigned char*>(sealed.data()), sealed.size(), shared.bytes.data(),
                     shared.bytes.size());
  return out;
}

}  // namespace

std::string give_ticket(Keyring& keys, const PublicKey& holder, const Ticket& ticket,
                        const std::vector<Member>& members) {
  std::string bytes(bytes_of(keys.own().key));
  bytes += terms_of(ticket);
  std::size_t seals = 0;
  for (const Member& member : members) {
    for (const PublicKey& server : keys.keys_of(member.server.text())) {
      if (seals++ < kSealsMax) bytes += seal(keys.shared_with(server), holder, ticket);
    }
  }
  std::string text(sodium_base64_encoded_len(bytes.size(), kAlphabet), '\0');
  sodium_bin2base64(text.data(), text.size(), reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                    kAlphabet);
  text.pop_back();  // the terminating zero
  return text;
}

Result<> check_ticket(Keyring& keys, const PublicKey& holder, std::string_view text, const Places::Part& part,
                      std::int64_t now_ms) {
  if (text.empty()) return fail(Code::not_allowed, "chunk {}: this key needs a ticket for it", part.handle);
  std::array<unsigned char, kTextMax> bytes{};
  std::size_t size = 0;
  const char* end = nullptr;
  const int failed =
      sodium_base642bin(bytes.data(), bytes.size(), text.data(), text.size(), nullptr, &size, &end, kAlphabet);
  ByteReader in(std::span<const std::uint8_t>(bytes.data(), size));
  PublicKey master;
  std::ranges::copy(in.span(PublicKey::kSize), master.bytes.begin());
  Ticket ticket{.handle = part.handle};
  ticket.until_ms = static_cast<std::int64_t>(in.u64());
  ticket.begin = in.u64();
  ticket.end = in.u64();
  ticket.changes = in.u8() != 0;
  if (failed != 0 || end != text.data() + text.size() || in.failed())
    return fail(Code::malformed, "chunk {}: the ticket is malformed", part.handle);
  const std::shared_ptr<const Identity> issuer = keys.find(master);
  // Its master may have been removed since. The next layout has a ticket from the leader.
  if (!issuer) return fail(Code::stale_version, "chunk {}: the ticket is from an unknown master", part.handle);
  if (issuer->role != kMaster)
    return fail(Code::not_allowed, "chunk {}: the ticket was issued by a node that is not a master", part.handle);
  const std::string expected = seal(keys.shared_with(master), holder, ticket);
  bool found = false;
  while (in.left() >= kSealSize)
    found = sodium_memcmp(in.span(kSealSize).data(), expected.data(), kSealSize) == 0 || found;
  if (!found) return fail(Code::not_allowed, "chunk {}: the ticket is for another chunk or server", part.handle);
  if (part.changes && !ticket.changes)
    return fail(Code::not_allowed, "chunk {}: the ticket is for reading", part.handle);
  if (part.begin < ticket.begin || part.end > ticket.end || part.end < part.begin)
    return fail(Code::not_allowed, "chunk {}: the ticket is for the bytes {} to {}", part.handle, ticket.begin,
                ticket.end);
  // A server that has never heard from a leader serves only stale reads, and has no time to compare with.
  if (now_ms == 0 && !part.changes) return {};
  if (ticket.until_ms <= now_ms || ticket.until_ms > now_ms + kTicketMs + kSkewMs)
    return fail(Code::stale_version, "chunk {}: the ticket has expired", part.handle);
  return {};
}

}  // namespace gfs::bus
