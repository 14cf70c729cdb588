#include "base/monitoring/sheet_text.h"

#include <prometheus/text_serializer.h>

#include <limits>
#include <nlohmann/json.hpp>

namespace gfs {

namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

constexpr std::array<Duration, 6> kFewBounds{1ms, 10ms, 100ms, 500ms, 1s, 10s};

ClientMetric::Histogram histogram_of(const Latencies& latencies, bool few) {
  ClientMetric::Histogram out;
  for (std::size_t i = 0; i < latencies.counts().size(); ++i) {
    out.sample_count += latencies.counts()[i];
    const bool last = i == Latencies::kBounds.size();
    if (few && !last && !std::ranges::binary_search(kFewBounds, Latencies::kBounds[i])) continue;
    out.bucket.push_back(
        {out.sample_count, last ? std::numeric_limits<double>::infinity() : to_seconds(Latencies::kBounds[i])});
  }
  out.sample_sum = to_seconds(latencies.sum());
  return out;
}

// Names of disks and cursors may contain any bytes, and Prometheus rejects a whole scrape that has invalid UTF-8.
std::string as_utf8(const std::string& text) {
  if (std::ranges::all_of(text, [](unsigned char one) { return one < 0x80; })) return text;
  return nlohmann::json::parse(nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

ClientMetric metric_of(const Sheet::Sample& sample, Sheet::Kind kind) {
  ClientMetric out;
  for (const auto& [name, value] : sample.labels) out.label.push_back({name, as_utf8(value)});
  out.counter.value = out.gauge.value = out.summary.sample_sum = sample.value;
  out.summary.sample_count = sample.count;
  const bool few = kind == Sheet::Kind::few_latencies;
  if (few || kind == Sheet::Kind::latencies) out.histogram = histogram_of(sample.latencies, few);
  return out;
}

MetricType type_of(Sheet::Kind kind) {
  switch (kind) {
    case Sheet::Kind::counter:
      return MetricType::Counter;
    case Sheet::Kind::gauge:
      return MetricType::Gauge;
    case Sheet::Kind::mean:
      return MetricType::Summary;
    case Sheet::Kind::few_latencies:
    case Sheet::Kind::latencies:
      return MetricType::Histogram;
  }
  return MetricType::Untyped;
}

}  // namespace

std::string text_of(const Sheet& sheet) {
  std::vector<MetricFamily> families;
  for (const Sheet::Family& one : sheet.families()) {
    MetricFamily& family = families.emplace_back(MetricFamily{one.name, one.help, type_of(one.kind), {}});
    for (const Sheet::Sample& sample : one.samples) family.metric.push_back(metric_of(sample, one.kind));
  }
  return prometheus::TextSerializer().Serialize(families);
}

}  // namespace gfs
