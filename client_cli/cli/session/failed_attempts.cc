#include "client_cli/cli/session/failed_attempts.h"

#include <algorithm>
#include <array>

#include "bus/dial_errors.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

bool is_unanswered(const Reason& attempt) {
  constexpr std::array kSilent{Code::unreachable, Code::lost_link, Code::deadline, Code::expired, Code::shutting_down};
  return std::ranges::find(kSilent, attempt.code) != kSilent.end() ||
         (attempt.code == Code::not_allowed && bus::is_rejection(attempt.cause));
}

}  // namespace

bool is_of_master(const Reason& attempt) { return attempt.server.starts_with("master "); }

std::string address_of(const Reason& attempt) {
  const std::string& server = attempt.server;
  const std::size_t scheme = server.find("://");
  if (scheme == std::string::npos) return {};
  const std::size_t begin = server.rfind(' ', scheme) + 1;  // npos + 1 is 0
  return server.substr(begin, server.find(' ', scheme) - begin);
}

Outage outage_of(const Error& error) {
  if (exit_code(error.code) != kUnavailable) return Outage::none;
  if (error.cause == Cause::no_quorum) return Outage::no_quorum;
  Outage outage = Outage::none;
  for (const Reason& attempt : error.why) {
    if (attempt.cause == Cause::leads_group) continue;
    const bool follows = attempt.code == Code::not_leader;
    if (!is_of_master(attempt) || (!follows && !is_unanswered(attempt))) return Outage::none;
    outage = std::max(outage, follows ? Outage::no_leader : Outage::no_answer);
    if (attempt.cause == Cause::other_protocol) outage = Outage::other_version;
  }
  return outage;
}

std::string plain_reason(std::string_view text) {
  const std::size_t kind = text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_."), end = text.find(": ");
  if (kind > 0 && end != std::string_view::npos && text.substr(kind).starts_with(" to ") &&
      text.substr(0, end).contains("://"))
    text.remove_prefix(end + 2);
  return std::string(text);
}

}  // namespace gfs::cli
