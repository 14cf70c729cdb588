// The arguments of a command: options and the rest, parsed by the options that the command declares. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "client_cli/cli/session/words.h"

namespace gfs::cli {

struct Option {
  char letter = 0;         // 0: none
  std::string_view name;   // without "--"; the key for has() and value()
  std::string_view value;  // the value's name in the help; empty: the option takes no value
  std::string_view help;
  bool counts = false;   // -5 is short for this option with the value 5
  bool repeats = false;  // all of its values are used, and not only the last one
};

class Arguments {
 public:
  // -l -lh -n 3 -n3 -3 --count 3 --count=3; "--" ends the options, "-" is not an option.
  static Result<Arguments> parse(const Words& words, const std::vector<Option>& options);

  bool has(std::string_view option) const { return options_.contains(option); }
  std::string value(std::string_view option, std::string absent = {}) const;
  Words values(std::string_view option) const;
  // The value of an option within limits. The error (invalid_argument) names the option and the limits.
  Result<std::uint64_t> number(std::string_view option, std::uint64_t absent, std::uint64_t low,
                               std::uint64_t high) const;
  Result<std::uint64_t> size(std::string_view option, std::uint64_t absent, std::uint64_t high) const;

  const Words& rest() const { return rest_; }
  const std::string& operator[](std::size_t i) const { return rest_[i]; }
  std::size_t count() const { return rest_.size(); }
  // Where each of rest() stood in the parsed words. replace_rest() forgets it.
  const std::vector<std::size_t>& places() const { return places_; }
  void replace_rest(Words rest) {
    rest_ = std::move(rest);
    places_.clear();
  }

 private:
  std::map<std::string, Words, std::less<>> options_;
  Words rest_;
  std::vector<std::size_t> places_;
};

}  // namespace gfs::cli
