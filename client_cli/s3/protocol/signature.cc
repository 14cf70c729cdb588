#include "client_cli/s3/protocol/signature.h"

#include <fmt/ranges.h>
#include <sodium.h>

#include <algorithm>

#include "bus/codec/base64.h"
#include "client_cli/s3/protocol/digest.h"
#include "client_cli/s3/protocol/errors.h"
#include "client_cli/s3/protocol/text.h"

namespace gfs::s3 {

namespace {

constexpr std::string_view kScheme = "AWS4-HMAC-SHA256";
constexpr WallMs kSkewMax = 15 * 60'000;
constexpr std::uint64_t kExpiresMax = 7 * 24 * 3600;
constexpr auto kSignatureParameters = std::to_array<std::string_view>(
    {"X-Amz-Algorithm", "X-Amz-Credential", "X-Amz-Date", "X-Amz-Expires", "X-Amz-SignedHeaders", "X-Amz-Signature",
     "AWSAccessKeyId", "Expires", "Signature"});
// Version 2 does not sign these parameters.
constexpr auto kListParameters = std::to_array<std::string_view>(
    {"list-type", "prefix", "delimiter", "marker", "max-keys", "encoding-type", "start-after", "continuation-token",
     "fetch-owner", "key-marker", "upload-id-marker", "max-uploads", "max-parts", "part-number-marker"});

struct Claim {
  std::string_view credential, signed_headers, signature, date, payload;
};

std::string sha256_hex(std::string_view text) { return to_hex(digest(Algorithm::sha256, text)); }

Result<> compare_signatures(std::string_view computed, std::string_view sent) {
  if (computed.size() == sent.size() && sodium_memcmp(computed.data(), sent.data(), sent.size()) == 0) return {};
  return reject(kSignatureDoesNotMatch, "the signature does not match: check the secret key");
}

Result<> advance_chain(SignatureChain& chain, std::string_view kind, std::string_view content, std::string_view sent) {
  chain.previous = to_hex(hmac(Algorithm::sha256, chain.key,
                               fmt::format("{}{}\n{}\n{}\n{}", kScheme, kind, chain.date, chain.scope, content)));
  return compare_signatures(chain.previous, sent);
}

Result<std::string> secret_of(const client::AccessKeys& keys, std::string_view id) {
  if (keys.knows(id)) return keys.secret_key(id);
  return reject(kInvalidAccessKeyId, "this access key was not created with the secret file of this gateway");
}

std::unexpected<Error> expired_url(WallMs end, WallMs now) {
  return reject(kAccessDenied, "the URL expired at {}, and the gateway's time is {}", iso_date(end), iso_date(now));
}

Result<> check_time(const Claim& claim, const Target& target, bool in_url, WallMs now) {
  const std::optional<WallMs> time = parse_date(claim.date);
  if (!time) return reject(kAccessDenied, "x-amz-date is missing or invalid");
  if (*time > now + kSkewMax || (!in_url && *time < now - kSkewMax))
    return reject(kRequestTimeTooSkewed, "the request's time is {}, and the gateway's time is {}", iso_date(*time),
                  iso_date(now));
  if (!in_url) return {};
  const std::optional<std::uint64_t> seconds = parse_number(field(target.query, "X-Amz-Expires"));
  if (!seconds || *seconds > kExpiresMax)
    return reject(kAccessDenied, "X-Amz-Expires must be from 0 to {}", kExpiresMax);
  const WallMs end = *time + static_cast<WallMs>(*seconds) * 1000;
  return now < end ? Result<>() : expired_url(end, now);
}

// The canonical request after its method and path.
Result<std::string> canonical_rest(const HttpRequest& request, const Target& target, const Claim& claim) {
  const std::vector<std::string_view> names = split(claim.signed_headers, ';');
  for (const auto& [name, value] : request.headers) {
    const bool needs_signature = name == "host" || (name.starts_with("x-amz-") && name != "x-amz-content-sha256");
    if (needs_signature && std::ranges::count(names, name) == 0)
      return reject(kAccessDenied, "the header {} is not signed", name);
  }
  if (std::ranges::adjacent_find(names, std::greater_equal()) != names.end())
    return reject(kAuthorizationHeaderMalformed, "the signed headers are not in order");
  Fields encoded;
  for (const auto& [name, value] : target.query) encoded[percent_encode(name)] = percent_encode(value);
  encoded.erase("X-Amz-Signature");
  std::string text;
  for (const auto& [name, value] : encoded) text += fmt::format("{}{}={}", text.empty() ? "" : "&", name, value);
  for (const std::string_view name : names) {
    std::string value(field(request.headers, name));
    std::ranges::replace(value, '\t', ' ');
    text += fmt::format("\n{}:{}", name, fmt::join(split(value, ' '), " "));
  }
  return fmt::format("{}\n\n{}\n{}", text, claim.signed_headers, claim.payload);
}

// Returns the claimed signer, with the key for its signatures.
Result<Signer> derive_signer(const client::AccessKeys& keys, const Claim& claim) {
  const auto [id, scope] = split_once(claim.credential, '/');
  if (std::ranges::count(scope, '/') != 3 || !scope.ends_with("/s3/aws4_request") ||
      !scope.starts_with(claim.date.substr(0, 8)))
    return reject(kAuthorizationHeaderMalformed,
                  "the credential must be KEY/DATE/REGION/s3/aws4_request, with the request's date");
  Result<std::string> secret = secret_of(keys, id);
  if (!secret) return fail(std::move(secret));
  SignatureChain chain{"AWS4" + *secret, std::string(claim.date), std::string(scope)};
  for (std::string_view left = scope; !left.empty(); left = split_once(left, '/').second)
    chain.key = hmac(Algorithm::sha256, chain.key, split_once(left, '/').first);
  return Signer{std::string(id), std::move(chain)};
}

Result<Signer> check_version4(const HttpRequest& request, const Target& target, const client::AccessKeys& keys,
                              const Claim& claim) {
  Result<Signer> signer = derive_signer(keys, claim);
  if (!signer) return signer;
  Result<std::string> rest = canonical_rest(request, target, claim);
  if (!rest) return fail(std::move(rest));
  // Some clients sign the path as they send it, even if that is not the canonical encoding.
  Result<> matches;
  for (const std::string& path : {percent_encode(target.path, "/"), target.sent_path}) {
    matches = advance_chain(*signer->chain, "", sha256_hex(fmt::format("{}\n{}\n{}", request.method, path, *rest)),
                            claim.signature);
    if (matches) return signer;
  }
  return fail(std::move(matches));
}

Result<Signer> check_version2(const HttpRequest& request, const Target& target, const client::AccessKeys& keys,
                              WallMs now) {
  const std::string_view id = field(target.query, "AWSAccessKeyId"), expires = field(target.query, "Expires");
  const auto end =
      static_cast<WallMs>(std::min<std::uint64_t>(parse_number(expires).value_or(0), INT64_MAX / 1000)) * 1000;
  if (now >= end) return expired_url(end, now);
  Result<std::string> secret = secret_of(keys, id);
  if (!secret) return fail(std::move(secret));
  Fields query = target.query, headers = request.headers;
  unfold_query(query, headers);
  std::string text = fmt::format("{}\n{}\n{}\n{}\n", request.method, field(headers, "content-md5"),
                                 field(headers, "content-type"), expires);
  for (const auto& [name, value] : headers) {
    if (name.starts_with("x-amz-")) text += fmt::format("{}:{}\n", name, value);
  }
  text += (target.by_host ? "/" + target.bucket : "") + target.sent_path;
  if (target.key.empty() && !text.ends_with('/')) text += '/';
  char separator = '?';
  for (const auto& [name, value] : query) {
    if (std::ranges::count(kListParameters, name) == 0)
      text += fmt::format("{}{}{}{}", std::exchange(separator, '&'), name, value.empty() ? "" : "=", value);
  }
  Result<> matches = compare_signatures(base64(hmac(Algorithm::sha1, *secret, text)), field(target.query, "Signature"));
  if (!matches) return fail(std::move(matches));
  return Signer{std::string(id)};
}

Result<Claim> claim_in_header(const Fields& headers) {
  const auto [scheme, list] = split_once(field(headers, "authorization"), ' ');
  if (scheme.empty()) return reject(kAccessDenied, "the request is not signed");
  if (scheme != kScheme) return reject(kNotImplemented, "the Authorization header must use {}", kScheme);
  Claim claim{.date = field(headers, "x-amz-date"), .payload = field(headers, "x-amz-content-sha256")};
  if (claim.payload.empty()) return reject(kInvalidRequest, "the header x-amz-content-sha256 is missing");
  for (const std::string_view item : split(list, ',')) {
    const auto [name, value] = split_once(item, '=');
    if (name == "Credential") claim.credential = value;
    if (name == "SignedHeaders") claim.signed_headers = value;
    if (name == "Signature") claim.signature = value;
  }
  return claim;
}

Result<Claim> claim_in_url(const Fields& query) {
  if (field(query, "X-Amz-Algorithm") != kScheme) return reject(kNotImplemented, "X-Amz-Algorithm must be {}", kScheme);
  const std::string_view payload = field(query, "X-Amz-Content-Sha256");
  return Claim{field(query, "X-Amz-Credential"), field(query, "X-Amz-SignedHeaders"), field(query, "X-Amz-Signature"),
               field(query, "X-Amz-Date"), payload.empty() ? "UNSIGNED-PAYLOAD" : payload};
}

}  // namespace

Result<> SignatureChain::check_chunk(std::string_view sha256, std::string_view signature) {
  return advance_chain(*this, "-PAYLOAD", fmt::format("{}\n{}\n{}", previous, sha256_hex(""), to_hex(sha256)),
                       signature);
}

Result<> SignatureChain::check_trailer(std::string_view text, std::string_view signature) {
  return advance_chain(*this, "-TRAILER", fmt::format("{}\n{}", previous, sha256_hex(text)), signature);
}

Result<Signer> authenticate(const HttpRequest& request, const Target& target, const client::AccessKeys& keys,
                            WallMs now) {
  if (target.query.contains("AWSAccessKeyId")) return check_version2(request, target, keys, now);
  const bool in_url = target.query.contains("X-Amz-Algorithm");
  Result<Claim> claim = in_url ? claim_in_url(target.query) : claim_in_header(request.headers);
  if (!claim) return fail(std::move(claim));
  if (Result<> timely = check_time(*claim, target, in_url, now); !timely) return fail(std::move(timely));
  return check_version4(request, target, keys, *claim);
}

bool is_signed(const HttpRequest& request, const Target& target) {
  return !field(request.headers, "authorization").empty() || target.query.contains("X-Amz-Algorithm") ||
         target.query.contains("AWSAccessKeyId");
}

Result<Signer> authenticate_form(const Fields& fields, const client::AccessKeys& keys) {
  const std::string_view policy = field(fields, "policy");
  if (policy.empty()) return reject(kAccessDenied, "the form has no signed policy");
  const bool is_version4 = fields.contains("x-amz-algorithm");
  const std::string_view sent = field(fields, is_version4 ? "x-amz-signature" : "signature");
  if (sent.empty()) return reject(kInvalidArgument, "the form has no signature");
  if (!is_version4) {
    const std::string id(field(fields, "awsaccesskeyid"));
    Result<std::string> secret = secret_of(keys, id);
    if (!secret) return fail(std::move(secret));
    if (Result<> same = compare_signatures(base64(hmac(Algorithm::sha1, *secret, policy)), sent); !same)
      return fail(std::move(same));
    return Signer{id};
  }
  if (field(fields, "x-amz-algorithm") != kScheme)
    return reject(kNotImplemented, "x-amz-algorithm must be {}", kScheme);
  Result<Signer> signer =
      derive_signer(keys, {.credential = field(fields, "x-amz-credential"), .date = field(fields, "x-amz-date")});
  if (!signer) return signer;
  if (Result<> same = compare_signatures(to_hex(hmac(Algorithm::sha256, signer->chain->key, policy)), sent); !same)
    return fail(std::move(same));
  return Signer{signer->id};
}

void drop_placeholder_checksums(Fields& query) {
  std::erase_if(query, [](const auto& parameter) {
    return std::ranges::any_of(kChecksumAlgorithms, [&parameter](Algorithm algorithm) {
      return lowercase(parameter.first) == checksum_header(algorithm) &&
             parameter.second == base64(digest(algorithm, ""));
    });
  });
}

void unfold_query(Fields& query, Fields& headers) {
  std::erase_if(query, [&headers](const auto& parameter) {
    if (std::ranges::count(kSignatureParameters, parameter.first) > 0) return true;
    const std::string name = lowercase(parameter.first);
    if (!name.starts_with("x-amz-") && name != "content-type" && name != "content-md5") return false;
    headers[name] = parameter.second;
    return true;
  });
}

}  // namespace gfs::s3
