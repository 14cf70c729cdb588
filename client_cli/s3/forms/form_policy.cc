#include "client_cli/s3/forms/form_policy.h"

#include <sodium.h>

#include <algorithm>
#include <ctime>
#include <nlohmann/json.hpp>
#include <set>

#include "client_cli/s3/protocol/errors.h"
#include "client_cli/s3/protocol/text.h"

namespace gfs::s3 {

namespace {

struct FieldCondition {
  std::string name, value;
  bool is_prefix = false;
};

struct FormPolicy {
  WallMs expiration = 0;
  std::vector<FieldCondition> conditions;
  SizeRange sizes;
};

std::unexpected<Error> invalid_policy(std::string_view why) {
  return reject(kInvalidPolicyDocument, "the policy is invalid: {}", why);
}

std::string decode_base64(std::string_view text) {
  std::string bytes(text.size(), '\0');
  std::size_t size = 0;
  const int failed = sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text.data(),
                                       text.size(), "\r\n", &size, nullptr, sodium_base64_VARIANT_ORIGINAL);
  return bytes.substr(0, failed != 0 ? 0 : size);
}

// 2026-12-29T17:00:00Z, perhaps with a fraction of a second.
std::optional<WallMs> parse_expiration(const std::string& text) {
  std::tm parts{};
  const char* const end = ::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &parts);
  if (end == nullptr) return std::nullopt;
  std::string_view zone(end);
  if (zone.starts_with('.')) zone.remove_prefix(std::min(zone.find_first_not_of("0123456789", 1), zone.size()));
  if (zone != "Z" && zone != "+00:00") return std::nullopt;
  return static_cast<WallMs>(::timegm(&parts)) * 1000;
}

// Some SDKs write numbers as text, and others write a status as a number.
std::optional<std::string> scalar_text(const nlohmann::json& value) {
  if (value.is_string()) return value.get<std::string>();
  return value.is_number_unsigned() ? std::optional(value.dump()) : std::nullopt;
}

Result<> add_condition(FormPolicy& policy, const nlohmann::json& condition) {
  if (condition.is_object() && !condition.empty()) {
    for (const auto& item : condition.items()) {
      const std::optional<std::string> value = scalar_text(item.value());
      if (!value) return invalid_policy("the value of a condition must be text");
      policy.conditions.push_back({lowercase(item.key()), *value});
    }
    return {};
  }
  if (!condition.is_array() || condition.size() != 3 ||
      !std::ranges::all_of(condition, [](const nlohmann::json& one) { return scalar_text(one).has_value(); }))
    return invalid_policy("a condition must be an object, or a list of an operator and two values");
  const std::string kind = lowercase(*scalar_text(condition[0]));
  const std::string first = *scalar_text(condition[1]), second = *scalar_text(condition[2]);
  if (kind == "content-length-range") {
    const std::optional<std::uint64_t> least = parse_number(first), most = parse_number(second);
    if (!least || !most) return invalid_policy("content-length-range needs two numbers");
    policy.sizes = {std::max(policy.sizes.least, *least), std::min(policy.sizes.most, *most)};
    return {};
  }
  if ((kind != "eq" && kind != "starts-with") || !first.starts_with('$'))
    return invalid_policy("the conditions are eq, starts-with and content-length-range, and a field begins with $");
  policy.conditions.push_back({lowercase(first.substr(1)), second, kind == "starts-with"});
  return {};
}

Result<FormPolicy> parse_policy(std::string_view encoded) {
  const nlohmann::json document = nlohmann::json::parse(decode_base64(encoded), nullptr, false);
  if (!document.is_object()) return invalid_policy("it must be a JSON object in base64");
  const auto expiration = document.find("expiration"), conditions = document.find("conditions");
  if (document.size() != 2 || expiration == document.end() || conditions == document.end() || !conditions->is_array())
    return invalid_policy("it needs an expiration and a list of conditions, and nothing else");
  const std::optional<WallMs> end = parse_expiration(scalar_text(*expiration).value_or(""));
  if (!end) return invalid_policy("the expiration must look like 2026-12-29T17:00:00Z");
  FormPolicy policy{*end};
  for (const nlohmann::json& condition : *conditions) {
    if (Result<> added = add_condition(policy, condition); !added) return fail(std::move(added));
  }
  return policy;
}

// A missing field counts as empty. Browsers use the last type of a list, so each one has to fit.
bool is_met(const FieldCondition& condition, std::string_view value) {
  if (!condition.is_prefix) return value == condition.value;
  const auto fits = [&condition](std::string_view one) { return one.starts_with(condition.value); };
  return fits(value) && (condition.name != "content-type" || std::ranges::all_of(split(value, ','), fits));
}

// A checksum can only make an upload fail.
bool needs_condition(std::string_view name) {
  return name != "policy" && name != "signature" && name != "x-amz-signature" && name != "awsaccesskeyid" &&
         !name.starts_with("x-ignore-") && !name.starts_with("x-amz-checksum-");
}

}  // namespace

Result<SizeRange> check_policy(const Fields& fields, WallMs now) {
  Result<FormPolicy> policy = parse_policy(field(fields, "policy"));
  if (!policy) return fail(std::move(policy));
  if (now >= policy->expiration)
    return reject(kAccessDenied, "the policy expired at {}, and the gateway's time is {}", iso_date(policy->expiration),
                  iso_date(now));
  std::set<std::string_view> covered;
  for (const FieldCondition& condition : policy->conditions) {
    if (!is_met(condition, field(fields, condition.name)))
      return reject(kAccessDenied, "the field {} does not meet the policy", condition.name);
    covered.insert(condition.name);
  }
  for (const auto& [name, value] : fields) {
    if (needs_condition(name) && !covered.contains(name))
      return reject(kAccessDenied, "the policy has no condition for the field {}", name);
  }
  return policy->sizes;
}

}  // namespace gfs::s3
