// Sheet: the metrics of a node at one moment, by name. docs/reference/metrics.md lists them. Pure.
#pragma once

#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/monitoring/latencies.h"

namespace gfs {

class Sheet {
 public:
  using Labels = std::vector<std::pair<std::string, std::string>>;
  // few_latencies exports only six buckets, for metrics with many series.
  enum class Kind : std::uint8_t { counter, gauge, latencies, few_latencies, mean };
  // Converts a number, a bool (to 0 or 1) or a duration (to seconds).
  struct Value {
    template <class T>
      requires std::is_arithmetic_v<T>
    Value(T given) : number(static_cast<double>(given)) {}
    Value(Duration given) : number(to_seconds(given)) {}
    double number;
  };
  struct Sample {
    Labels labels;
    double value = 0;
    Latencies latencies;
    std::uint64_t count = 0;  // the number of observations in a mean
  };
  struct Family {
    std::string name, help;
    Kind kind = Kind::gauge;
    std::vector<Sample> samples;
  };

  // `help` is used only with the first sample of a name.
  void counter(std::string_view name, std::string_view help, Value value, Labels labels = {});
  void gauge(std::string_view name, std::string_view help, Value value, Labels labels = {});
  // One series for each value of a label.
  using ByLabel = std::initializer_list<std::pair<std::string_view, Value>>;
  void counters(std::string_view name, std::string_view help, std::string_view label, ByLabel values);
  void gauges(std::string_view name, std::string_view help, std::string_view label, ByLabel values);
  // In seconds.
  void latencies(std::string_view name, std::string_view help, const Latencies& value, Labels labels = {});
  // With the labels `op` and `code`.
  void requests(std::string_view name, std::string_view help, const LatenciesByEnd& value, std::string_view op);
  void mean(std::string_view name, std::string_view help, Value sum, std::uint64_t count);

  const std::vector<Family>& families() const { return families_; }

 private:
  void add(std::string_view name, std::string_view help, Kind kind, Sample sample);

  std::vector<Family> families_;
};

}  // namespace gfs
