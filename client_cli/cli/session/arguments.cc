#include "client_cli/cli/session/arguments.h"

#include <algorithm>

#include "base/text.h"
#include "base/units.h"

namespace gfs::cli {

Result<Arguments> Arguments::parse(const Words& words, const std::vector<Option>& options) {
  Arguments arguments;
  bool only_rest = false;
  for (std::size_t i = 0; i < words.size(); ++i) {
    std::string_view word = words[i];
    if (only_rest || word.size() < 2 || word[0] != '-') {
      arguments.rest_.emplace_back(word);
      arguments.places_.push_back(i);
      continue;
    }
    if (word == "--") {
      only_rest = true;
      continue;
    }
    // Some options are known with one dash: find / -name '*.log'
    const bool one_dash = std::ranges::find(options, word[1], &Option::letter) == options.end() &&
                          std::ranges::find(options, word.substr(1), &Option::name) != options.end();
    if (word.starts_with("--") || one_dash) {
      std::size_t equals = word.find('=');
      const std::size_t dashes = one_dash ? 1 : 2;
      std::string_view name = word.substr(dashes, equals == std::string_view::npos ? equals : equals - dashes);
      auto option = std::ranges::find(options, name, &Option::name);
      if (option == options.end()) return fail(Code::invalid_argument, "unknown option --{}", name);
      std::string& value = arguments.options_[std::string(name)].emplace_back();
      if (option->value.empty()) {
        if (equals != std::string_view::npos) return fail(Code::invalid_argument, "option --{} takes no value", name);
      } else if (equals != std::string_view::npos) {
        value = word.substr(equals + 1);
      } else if (++i < words.size()) {
        value = words[i];
      } else {
        return fail(Code::invalid_argument, "option --{} needs a value: {}", name, option->value);
      }
      continue;
    }
    std::size_t at = 1;
    const auto counts = std::ranges::find(options, true, &Option::counts);
    if (counts != options.end()) {
      const std::size_t end = std::min(word.find_first_not_of("0123456789", at), word.size());
      if (end > at) arguments.options_[std::string(counts->name)].emplace_back() = word.substr(at, end - at);
      at = end;
    }
    for (; at < word.size(); ++at) {
      auto option = std::ranges::find(options, word[at], &Option::letter);
      if (option == options.end()) return fail(Code::invalid_argument, "unknown option -{}", word[at]);
      std::string& value = arguments.options_[std::string(option->name)].emplace_back();
      if (option->value.empty()) continue;
      if (at + 1 < word.size()) {
        value = word.substr(at + 1);
      } else if (++i < words.size()) {
        value = words[i];
      } else {
        return fail(Code::invalid_argument, "option -{} needs a value: {}", option->letter, option->value);
      }
      break;
    }
  }
  return arguments;
}

std::string Arguments::value(std::string_view option, std::string absent) const {
  auto found = options_.find(option);
  return found == options_.end() ? std::move(absent) : found->second.back();
}

Words Arguments::values(std::string_view option) const { return has(option) ? options_.find(option)->second : Words(); }

Result<std::uint64_t> Arguments::number(std::string_view option, std::uint64_t absent, std::uint64_t low,
                                        std::uint64_t high) const {
  if (!has(option)) return absent;
  std::string text = value(option);
  if (const auto number = parse_integer<std::uint64_t>(text); number && *number >= low && *number <= high)
    return *number;
  return fail(Code::invalid_argument, "--{} {}: must be a number from {} to {}", option, text, low, high);
}

Result<std::uint64_t> Arguments::size(std::string_view option, std::uint64_t absent, std::uint64_t high) const {
  if (!has(option)) return absent;
  Result<std::uint64_t> size = parse_size(value(option));
  if (!size) return size;
  if (*size == 0 || *size > high) {
    return fail(Code::invalid_argument, "--{} {}: must be a size from 1 byte to {}", option, value(option),
                format_size(high));
  }
  return size;
}

}  // namespace gfs::cli
