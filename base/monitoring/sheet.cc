#include "base/monitoring/sheet.h"

#include "base/escape.h"

namespace gfs {

void Sheet::counter(std::string_view name, std::string_view help, Value value, Labels labels) {
  add(name, help, Kind::counter, {std::move(labels), value.number, {}});
}

void Sheet::gauge(std::string_view name, std::string_view help, Value value, Labels labels) {
  add(name, help, Kind::gauge, {std::move(labels), value.number, {}});
}

void Sheet::counters(std::string_view name, std::string_view help, std::string_view label, ByLabel values) {
  for (const auto& [which, value] : values) counter(name, help, value, {{std::string(label), std::string(which)}});
}

void Sheet::gauges(std::string_view name, std::string_view help, std::string_view label, ByLabel values) {
  for (const auto& [which, value] : values) gauge(name, help, value, {{std::string(label), std::string(which)}});
}

void Sheet::latencies(std::string_view name, std::string_view help, const Latencies& value, Labels labels) {
  add(name, help, Kind::latencies, {std::move(labels), 0, value});
}

void Sheet::requests(std::string_view name, std::string_view help, const LatenciesByEnd& value, std::string_view op) {
  for (const auto& [code, these] : {std::pair{"ok", &value.ok}, {"refused", &value.refused}, {"failed", &value.failed}})
    add(name, help, Kind::few_latencies, {{{"op", std::string(op)}, {"code", code}}, 0, *these});
}

void Sheet::mean(std::string_view name, std::string_view help, Value sum, std::uint64_t count) {
  add(name, help, Kind::mean, {{}, sum.number, {}, count});
}

void Sheet::add(std::string_view name, std::string_view help, Kind kind, Sample sample) {
  for (auto& [label, value] : sample.labels) value = escape_for_terminal(value);
  auto family = std::ranges::find(families_, name, &Family::name);
  if (family == families_.end()) family = families_.insert(family, {std::string(name), std::string(help), kind, {}});
  family->samples.push_back(std::move(sample));
}

}  // namespace gfs
