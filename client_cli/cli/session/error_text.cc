#include "client_cli/cli/session/error_text.h"

#include <algorithm>
#include <ranges>

#include "base/secrets.h"
#include "base/units.h"
#include "client_cli/cli/session/advice.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/failed_attempts.h"

namespace gfs::cli {

namespace {

// Line ends in names must not add lines.
std::string safe(std::string_view text) { return escape_for_terminal(hide_secrets(text)); }

// Without a request no change was sent, so none can have happened.
bool may_have_happened(const Error& error, const ErrorContext& context) {
  return error.outcome() == Outcome::may_have_happened && context.request;
}

bool is_in_message(const Reason& attempt, const Error& error) {
  return !attempt.reason.empty() && error.message.contains(attempt.reason);
}

// ---- for a pipe

std::string request_text(const Error& error, const ErrorContext& context) {
  return std::string(may_have_happened(error, context) ? " (it may have happened)" : "") +
         (context.request ? " req=" + context.request->text() : "");
}

std::string piped_reasons(const Error& error, const ErrorContext& context) {
  if (error.why.empty()) {
    const bool asked = error.code != Code::invalid_argument && error.code != Code::cancelled && !context.master.empty();
    return (asked ? safe(context.master) + ": " : "") + name_of(error.code);
  }
  std::vector<std::string> reasons;
  for (const Reason& one : error.why) {
    const bool is_said = one.code != Code::ok && is_in_message(one, error);
    const Reason shown = is_said ? Reason{.reason = name_of(one.code), .times = one.times} : one;
    reasons.push_back(safe(one.server + ": " + shown.text()));
  }
  return fmt::format("{}", fmt::join(reasons, "; "));
}

// ---- for a terminal

std::string outage_text(const Error& error, const ErrorContext& context) {
  const Outage outage = outage_of(error);
  if (outage == Outage::no_quorum) {
    const auto latest = std::ranges::find(error.why | std::views::reverse, Cause::no_quorum, &Reason::cause);
    return latest == error.why.rend() ? error.message : latest->reason;
  }
  if (outage == Outage::other_version) return "the masters do not run this version of gfs, or too few of them do";
  std::vector<std::string> tried;
  for (const Reason& one : error.why) tried.push_back(context.names->of(address_of(one)));
  std::ranges::sort(tried);
  tried.erase(std::ranges::unique(tried).begin(), tried.end());
  const auto seconds = std::chrono::round<std::chrono::seconds>(context.waited);
  const std::string time = seconds > 0s ? " for " + format_duration(seconds) : "";
  return fmt::format("{}{} (tried {})",
                     outage == Outage::no_leader ? "the masters have had no leader" : "no master has answered", time,
                     fmt::join(tried, ", "));
}

// The library's message is "OPERATION: REASON (after N tries)". The operation is worth showing only for its path.
std::string message_text(const Error& error, const ErrorContext& context) {
  std::string message = error.message;
  if (const std::size_t at = message.rfind(" (after "); at != std::string::npos) {
    if (const std::size_t end = message.find(" tries)", at); end != std::string::npos) message.erase(at, end + 7 - at);
  }
  for (const Reason& one : error.why) {
    const std::size_t at = one.code == Code::ok ? std::string::npos : message.find(": " + one.reason);
    if (at == std::string::npos) continue;
    std::string operation = message.substr(0, at), reason = plain_reason(message.substr(at + 2));
    if (!reason.starts_with(one.reason) && !address_of(one).empty())
      reason = fmt::format("{} {}: {}", is_of_master(one) ? "master" : "server", address_of(one), reason);
    const std::size_t path = operation.find(" /");
    if (path == std::string::npos ||
        reason.contains(operation.substr(path + 1, operation.find(' ', path + 1) - path - 1)))
      return reason;
    // Which bytes of a file were being transferred, and in which step, is of no use to people.
    const bool in_detail = operation.substr(0, path).contains(" bytes at ");
    if (in_detail || operation.starts_with(std::string(context.verb) + " /")) operation.erase(0, path + 1);
    if (in_detail) operation.resize(std::min(operation.find(": "), operation.size()));
    return operation + ": " + reason;
  }
  return message;
}

// The latest reason of each server, unless the first line has it.
std::vector<std::string> reasons_for_people(const Error& error) {
  const bool outage = outage_of(error) != Outage::none;
  std::vector<Reason> latest;
  for (const Reason& one : error.why) {
    if (one.cause == Cause::leads_group || one.server == kThisMachine || (outage && one.code == Code::expired))
      continue;
    std::erase_if(latest, [&](const Reason& before) { return before.server == one.server; });
    latest.push_back(one);
  }
  std::ranges::sort(latest, {}, &Reason::server);
  std::vector<std::string> reasons;
  for (const Reason& one : latest) {
    std::string text = plain_reason(one.reason);
    if (outage && one.code == Code::not_leader) text = "it is running, but has no leader";
    if (outage && one.cause == Cause::key_revoked) text = "it does not know this key; it may still be catching up";
    const bool same_refusal = error.cause == Cause::key_revoked && is_of_master(one);
    if (!outage && (is_in_message(one, error) || same_refusal || one.reason == name_of(error.code))) continue;
    const std::string address = address_of(one);
    reasons.push_back((address.empty() ? one.server : (is_of_master(one) ? "master " : "server ") + address) + ": " +
                      text);
  }
  return reasons;
}

std::string for_people(const Error& error, const ErrorContext& context) {
  const MachineNames& names = *context.names;
  const bool outage = outage_of(error) != Outage::none;
  std::string text = safe(names.in(outage ? outage_text(error, context) : message_text(error, context)));
  if (may_have_happened(error, context)) text += " (it may have happened)";
  std::vector<std::string> reasons = reasons_for_people(error);
  if (may_have_happened(error, context) && !context.repeatable) reasons.push_back("req=" + context.request->text());
  for (std::size_t i = 0; i < reasons.size(); ++i)
    text += (i == 0 ? "\n  why: " : "\n       ") + safe(names.in(reasons[i]));
  return text;
}

}  // namespace

std::string error_text(const Error& error, const ErrorContext& context) {
  std::string text = "gfs-cli: ";
  if (context.line > 0 && context.script.empty()) text += fmt::format("line {}: ", context.line);
  if (context.line > 0 && !context.script.empty()) text += fmt::format("{}:{}: ", safe(context.script), context.line);
  if (!context.verb.empty()) text += std::string(context.verb) + ": ";
  if (context.names != nullptr) {
    text += for_people(error, context);
  } else {
    text += safe(error.message) + "\n  why: " + piped_reasons(error, context) + request_text(error, context);
  }
  return text + "\n  try: " + hide_secrets(advice_for(error, context));
}

Json error_json(const Error& error, const ErrorContext& context) {
  Json why = Json::array();
  for (const Reason& reason : error.why)
    why.push_back({{"server", reason.server}, {"reason", hide_secrets(reason.text())}});
  bool unknown = may_have_happened(error, context);
  Json details{{"code", name_of(error.code)},
               {"outcome", unknown ? "may_have_happened" : "did_not_happen"},
               {"message", hide_secrets(error.message)},
               {"why", std::move(why)},
               {"req", nullptr}};
  if (context.request) details["req"] = context.request->text();
  if (!context.advice.empty()) details["try"] = context.advice;
  if (context.line > 0) details["line"] = context.line;
  return Json{{"v", 1}, {"error", std::move(details)}};
}

}  // namespace gfs::cli
