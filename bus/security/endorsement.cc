#include "bus/security/endorsement.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <set>

#include "base/check.h"
#include "base/encoding/little_endian.h"
#include "base/map_lookup.h"
#include "base/mutant.h"

namespace gfs::bus {

namespace {

using Scalar = std::array<std::uint8_t, 32>;

constexpr std::string_view kSignedAs = "gfs endorsement 1";
constexpr int kUrlAlphabet = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
constexpr std::size_t kHeadSize = PublicKey::kSize + 8;
constexpr std::size_t kSizeMax = kHeadSize + Endorsement::kMastersMax * PublicKey::kSize + crypto_sign_BYTES;

const std::uint8_t* raw(std::string_view text) { return reinterpret_cast<const std::uint8_t*>(text.data()); }
std::string_view view(const Scalar& bytes) { return {reinterpret_cast<const char*>(bytes.data()), bytes.size()}; }

std::string signed_text(ClusterId cluster, std::string_view body) {
  std::string text(kSignedAs);
  put_uuid(text, cluster);
  return text.append(body);
}

Scalar hash_to_scalar(std::initializer_list<std::string_view> parts) {
  crypto_hash_sha512_state state;
  crypto_hash_sha512_init(&state);
  for (const std::string_view part : parts) crypto_hash_sha512_update(&state, raw(part), part.size());
  std::array<std::uint8_t, crypto_hash_sha512_BYTES> hash{};
  crypto_hash_sha512_final(&state, hash.data());
  Scalar scalar{};
  crypto_core_ed25519_scalar_reduce(scalar.data(), hash.data());
  sodium_memzero(hash.data(), hash.size());
  return scalar;
}

// RFC 8032, section 5.1.6, from step 2 on: libsodium signs only from a seed, and a key file holds the scalar.
std::string signature_of(const Secret& secret, const Scalar& edwards, std::string_view message) {
  Secret scalar = secret, nonce, product;
  scalar.bytes[0] &= 248;
  scalar.bytes[31] = (scalar.bytes[31] & 127) | 64;
  nonce.bytes = hash_to_scalar({kSignedAs, view(secret.bytes), message});
  Scalar point{}, proof{};
  const bool made = crypto_scalarmult_ed25519_base_noclamp(point.data(), nonce.bytes.data()) == 0;
  CHECK(made, "a hash is not zero");
  const Scalar challenge = hash_to_scalar({view(point), view(edwards), message});
  crypto_core_ed25519_scalar_mul(product.bytes.data(), challenge.data(), scalar.bytes.data());
  crypto_core_ed25519_scalar_add(proof.data(), product.bytes.data(), nonce.bytes.data());
  return std::string(view(point)).append(view(proof));
}

}  // namespace

Endorsement Endorsement::sign(ClusterId cluster, const KeyPair& signer, std::uint64_t version,
                              std::vector<PublicKey> masters) {
  std::ranges::sort(masters);
  masters.resize(std::min(masters.size(), kMastersMax));
  Scalar edwards{};
  // It fails only for a secret of zeros. Such an endorsement is then rejected by its readers.
  [[maybe_unused]] const int failed = crypto_scalarmult_ed25519_base(edwards.data(), signer.secret.bytes.data());
  std::string bytes(view(edwards));
  put(bytes, version);
  for (const PublicKey& key : masters) bytes += view(key.bytes);
  bytes += signature_of(signer.secret, edwards, signed_text(cluster, bytes));
  std::string text(sodium_base64_encoded_len(bytes.size(), kUrlAlphabet), '\0');
  sodium_bin2base64(text.data(), text.size(), raw(bytes), bytes.size(), kUrlAlphabet);
  text.pop_back();  // the terminating zero
  return {signer.key, version, std::move(masters), std::move(text)};
}

Result<Endorsement> Endorsement::parse(ClusterId cluster, std::string_view text) {
  std::array<std::uint8_t, kSizeMax> bytes{};
  std::size_t size = 0;
  const int failed =
      sodium_base642bin(bytes.data(), bytes.size(), text.data(), text.size(), nullptr, &size, nullptr, kUrlAlphabet);
  if (failed != 0 || size < kHeadSize + crypto_sign_BYTES || (size - kHeadSize) % PublicKey::kSize != 0)
    return fail(Code::malformed, "an endorsement is damaged");
  const std::string_view body(reinterpret_cast<const char*>(bytes.data()), size - crypto_sign_BYTES);
  const std::string message = signed_text(cluster, body);
  Endorsement parsed;
  if (crypto_sign_verify_detached(&bytes[body.size()], raw(message), message.size(), bytes.data()) != 0 ||
      crypto_sign_ed25519_pk_to_curve25519(parsed.signer.bytes.data(), bytes.data()) != 0)
    return fail(Code::malformed, "the signature of an endorsement is not valid in this cluster");
  ByteReader in(body.substr(PublicKey::kSize));
  parsed.version = in.u64();
  while (in.left() > 0) std::ranges::copy(in.span(PublicKey::kSize), parsed.masters.emplace_back().bytes.begin());
  parsed.text = text;
  return parsed;
}

bool Endorsement::lists(const PublicKey& key) const { return std::ranges::find(masters, key) != masters.end(); }

bool Endorsements::add(Endorsement one) {
  const Endorsement* present = of(one.signer);
  if (one.masters.empty() || (present != nullptr && present->version >= one.version)) return false;
  const PublicKey signer = one.signer;
  by_signer_[signer] = std::move(one);
  if (by_signer_.size() > kMost)
    by_signer_.erase(std::ranges::min_element(by_signer_, {}, [](const auto& any) { return any.second.version; }));
  return by_signer_.contains(signer);
}

bool Endorsements::add(ClusterId cluster, const std::vector<std::string>& texts) {
  bool any = false;
  for (const std::string& text : texts | std::views::take(kMost)) {
    if (std::ranges::any_of(by_signer_, [&](const auto& one) { return one.second.text == text; })) continue;
    Result<Endorsement> parsed = Endorsement::parse(cluster, text);
    if (parsed && add(std::move(*parsed))) any = true;
  }
  return any;
}

const Endorsement* Endorsements::of(const PublicKey& signer) const { return find_or_null(by_signer_, signer); }

std::vector<std::string> Endorsements::texts() const {
  std::vector<std::string> all;
  all.reserve(by_signer_.size());
  for (const auto& [signer, one] : by_signer_) all.push_back(one.text);
  return all;
}

std::optional<Endorsement> Endorsements::newest(const std::vector<PublicKey>& trusted, std::uint64_t seen) const {
  if (MUTANT("removed_master_trusted")) seen = 0;
  std::set<PublicKey> reached(trusted.begin(), trusted.end());
  std::vector<PublicKey> next = trusted;
  std::optional<Endorsement> best;
  while (!next.empty()) {
    const Endorsement* one = of(next.back());
    next.pop_back();
    if (one == nullptr || one->version <= seen) continue;
    if (!best || one->version > best->version) best = *one;
    for (const PublicKey& key : one->masters) {
      if (reached.insert(key).second) next.push_back(key);
    }
  }
  return best;
}

}  // namespace gfs::bus
