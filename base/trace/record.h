// The data of a span, and its two encodings: B3 between processes, and Zipkin v2 JSON for collectors. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "base/time.h"
#include "base/trace/span.h"

namespace gfs::trace {

struct TraceId {
  std::uint64_t high = 0, low = 0;

  // 32 hex digits, or 16 if `high` is 0.
  std::string text() const;
  static std::optional<TraceId> parse(std::string_view text);
  bool operator==(const TraceId&) const = default;
};

// The values are B3's flags.
enum class Sampling : char {
  if_bad = '0',  // exported only by nodes on which one of the spans is slow or fails
  sampled = '1',
  inspected = 'd',  // sampled, and kept to be fetched
};

struct Context {
  TraceId trace;
  std::uint64_t span = 0;
  Sampling sampling = Sampling::if_bad;

  std::string text() const;
  static std::optional<Context> parse(std::string_view text);
};

struct Record {
  Context context;
  std::uint64_t parent = 0;  // 0: it is the root
  Kind kind = Kind::local;
  Code code = Code::ok;
  Duration begun{};  // on the node's clock inside the Tracer; converted to Unix time on export
  Duration took{};
  std::uint64_t bytes = 0;
  std::string name, peer;
};

// The process that spans come from.
struct Origin {
  std::string service;       // "gfs-master"
  std::string address = {};  // its control address, if it has one
};

// A JSON array on one line.
std::string zipkin_json(std::span<const Record> records, const Origin& origin);

}  // namespace gfs::trace
