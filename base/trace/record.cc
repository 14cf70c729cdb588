#include "base/trace/record.h"

#include <arpa/inet.h>

#include <array>
#include <charconv>
#include <nlohmann/json.hpp>

#include "base/monitoring/latencies.h"

namespace gfs::trace {

namespace {

constexpr std::size_t kIdDigits = 16;

// Formats the digits directly for speed, because each traced message has three ids.
void append_id(std::string& text, std::uint64_t id) {
  std::array<char, kIdDigits> digits{};
  for (std::size_t i = kIdDigits; i-- > 0; id >>= 4) digits[i] = "0123456789abcdef"[id & 15];
  text.append(digits.data(), digits.size());
}

void append_id(std::string& text, TraceId id) {
  if (id.high != 0) append_id(text, id.high);
  append_id(text, id.low);
}

bool read_id(std::string_view text, std::uint64_t& id) {
  return text.size() == kIdDigits && std::from_chars(text.begin(), text.end(), id, 16).ptr == text.end();
}

// A Zipkin endpoint holds only IP addresses, so a host name goes into the tags.
nlohmann::ordered_json zipkin_endpoint(std::string_view address) {
  auto json = nlohmann::ordered_json::object();
  if (!address.starts_with("tcp://")) return json;
  address.remove_prefix(6);
  const std::size_t colon = address.rfind(':');
  std::string host(address.substr(0, colon));
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  in6_addr number{};
  if (::inet_pton(AF_INET, host.c_str(), &number) == 1) json["ipv4"] = host;
  if (::inet_pton(AF_INET6, host.c_str(), &number) == 1) json["ipv6"] = host;
  std::uint16_t port = 0;
  std::from_chars(address.substr(colon + 1).begin(), address.end(), port);
  if (port != 0) json["port"] = port;
  return json;
}

nlohmann::ordered_json zipkin_tags(const Record& record, const Origin& origin) {
  auto tags = nlohmann::ordered_json::object();
  if (!origin.address.empty()) tags["gfs.node"] = origin.address;
  if (!record.peer.empty()) tags["gfs.peer"] = record.peer;
  if (record.bytes > 0) tags["gfs.bytes"] = std::to_string(record.bytes);
  if (record.code != Code::ok) tags["gfs.code"] = name_of(record.code);
  if (record.code != Code::cancelled && is_fault(record.code)) tags["error"] = name_of(record.code);
  return tags;
}

}  // namespace

std::string TraceId::text() const {
  std::string text;
  append_id(text, *this);
  return text;
}

std::optional<TraceId> TraceId::parse(std::string_view text) {
  TraceId id;
  if (text.size() > kIdDigits && read_id(text.substr(0, kIdDigits), id.high)) text.remove_prefix(kIdDigits);
  if (!read_id(text, id.low) || id == TraceId()) return std::nullopt;
  return id;
}

std::string Context::text() const {
  std::string text;
  text.reserve(3 * kIdDigits + 3);
  append_id(text, trace);
  text += '-';
  append_id(text, span);
  text += '-';
  text += static_cast<char>(sampling);
  return text;
}

std::optional<Context> Context::parse(std::string_view text) {
  const auto next = [&text] {
    const std::string_view part = text.substr(0, text.find('-'));
    text.remove_prefix(std::min(text.size(), part.size() + 1));
    return part;
  };
  const std::optional<TraceId> trace = TraceId::parse(next());
  std::uint64_t span = 0;
  if (!trace || !read_id(next(), span)) return std::nullopt;
  const std::string_view flag = next();
  return Context{*trace, span, flag == "d" ? Sampling::inspected : flag == "1" ? Sampling::sampled : Sampling::if_bad};
}

std::string zipkin_json(std::span<const Record> records, const Origin& origin) {
  static constexpr std::array kKinds{"", "CLIENT", "SERVER", "PRODUCER", "CONSUMER"};
  nlohmann::ordered_json local = zipkin_endpoint(origin.address);
  local["serviceName"] = origin.service;
  std::string text = "[";
  for (const Record& record : records) {
    nlohmann::ordered_json json;
    json["traceId"] = record.context.trace.text();
    json["id"] = fmt::format("{:016x}", record.context.span);
    if (record.parent != 0) json["parentId"] = fmt::format("{:016x}", record.parent);
    json["name"] = record.name;
    if (record.kind != Kind::local) json["kind"] = kKinds.at(static_cast<std::size_t>(record.kind));
    json["timestamp"] = record.begun / 1us;
    json["duration"] = std::max<std::int64_t>((record.begun + record.took) / 1us - record.begun / 1us, 1);
    if (record.context.sampling == Sampling::inspected) json["debug"] = true;
    json["localEndpoint"] = local;
    if (auto remote = zipkin_endpoint(record.peer); !remote.empty()) json["remoteEndpoint"] = std::move(remote);
    json["tags"] = zipkin_tags(record, origin);
    if (text.size() > 1) text += ',';
    text += json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  }
  return text + "]";
}

}  // namespace gfs::trace
