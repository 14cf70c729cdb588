#include "base/units.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/transfer/remote_tree.h"

namespace gfs::cli {

namespace {

using bus::Policy;

Json rule_json(std::int64_t value) { return value == Policy::kInherit ? Json(nullptr) : Json(value); }

Json policy_json(const Policy& policy) {
  Json ack(nullptr);
  if (policy.ack != Policy::kInherit) ack = ack_text(static_cast<bus::AckMode>(policy.ack));
  return {{"replicas", rule_json(policy.replicas)},
          {"min", rule_json(policy.minimum_for_writing)},
          {"ack", std::move(ack)},
          {"trash_ms", rule_json(policy.trash_ms)},
          {"quota_files", rule_json(policy.quota_files)},
          {"quota_bytes", rule_json(policy.quota_bytes)}};
}

Result<int> run_getpolicy(Session& session, const Arguments& arguments) {
  Output& out = session.out();
  Result<std::string> path = followed_path(session,
                                           arguments.count() > 0 ? arguments[0]
                                           : session.in_shell()  ? "."
                                                                 : "/",
                                           false);
  if (!path) return fail(std::move(path));
  auto ask = [path = *path](Filesystem& filesystem) { return filesystem.policy(path); };
  Result<bus::GetPolicy::Reply> policy = session.run<bus::GetPolicy::Reply>(ask);
  if (!policy) return fail(std::move(policy));
  const Policy& holds = policy->effective;
  if (out.json()) {
    out.object({{"path", *path},
                {"type", policy->type == FileType::directory ? "dir" : "file"},
                {"own", policy_json(policy->own)},
                {"effective", policy_json(holds)},
                {"files", policy->files},
                {"directories", policy->directories},
                {"bytes", policy->bytes},
                {"keep", {{"ms", policy->keep_ms}, {"bytes", policy->keep_bytes}, {"from", policy->keep_from}}},
                {"begin", policy->begin},
                {"expire", {{"ms", policy->expire_ms}, {"bytes", policy->expire_bytes}, {"from", policy->expire_from}}},
                {"expect", {{"ms", policy->expect_ms}, {"silent_ms", policy->silent_ms}}}});
    return kOk;
  }
  const bool terminal = out.to_terminal();
  auto text = [&](std::string value, std::int64_t own) {
    return terminal && own != Policy::kInherit ? value + "  (its own)" : std::move(value);
  };
  auto of = [](std::int64_t quota) { return quota == Policy::kInherit ? std::string("-") : std::to_string(quota); };
  std::string trash = holds.trash_ms == 0 ? "off" : format_duration(std::chrono::milliseconds(holds.trash_ms));
  if (!terminal) trash = std::to_string(holds.trash_ms);
  std::string bytes = holds.quota_bytes == Policy::kInherit ? "-"
                      : terminal                            ? format_size(static_cast<std::uint64_t>(holds.quota_bytes))
                                                            : std::to_string(holds.quota_bytes);
  const std::string used_bytes = terminal ? format_size(policy->bytes) : std::to_string(policy->bytes);
  const auto time_limit = [terminal](std::int64_t ms) -> std::string {
    return ms == 0 ? "-" : terminal ? format_duration(std::chrono::milliseconds(ms)) : std::to_string(ms);
  };
  const auto size_limit = [terminal](std::uint64_t size) -> std::string {
    return size == 0 ? "-" : terminal ? format_size(size) : std::to_string(size);
  };
  print_fields(out, {{"path", out.name(*path)},
                     {"replicas", text(std::to_string(holds.replicas), policy->own.replicas)},
                     {"min", text(std::to_string(holds.minimum_for_writing), policy->own.minimum_for_writing)},
                     {"ack", text(std::string(ack_text(static_cast<bus::AckMode>(holds.ack))), policy->own.ack)},
                     {"trash", text(trash, policy->own.trash_ms)},
                     {"files", fmt::format("{}", policy->files + policy->directories)},
                     {"quota-files", of(holds.quota_files)},
                     {"bytes", used_bytes},
                     {"quota-bytes", bytes},
                     {"keep-time", time_limit(policy->keep_ms)},
                     {"keep-bytes", size_limit(policy->keep_bytes)},
                     {"keep-from", policy->keep_from.empty() ? "-" : out.name(policy->keep_from)},
                     {"begin", std::to_string(policy->begin)},
                     {"expire-time", time_limit(policy->expire_ms)},
                     {"expire-bytes", size_limit(policy->expire_bytes)},
                     {"expire-from", policy->expire_from.empty() ? "-" : out.name(policy->expire_from)},
                     {"expect", time_limit(policy->expect_ms)}});
  return kOk;
}

}  // namespace

const Command kGetpolicy{
    .name = "getpolicy",
    .group = "Policies and quotas",
    .usage = "[PATH]",
    .summary = "show the policy and usage of a path",
    .help =
        "Shows the policy that applies to a file or directory, and its usage. `files` is\n"
        "the number of files and directories below it, and `bytes` is their size, both as\n"
        "the quotas count them. The keep-... fields show the retention of appended files\n"
        "and the path where it was set. `begin` is the offset of the first byte that a\n"
        "file still retains. The expire-... fields show the limits beyond which whole\n"
        "files are removed. `expect` is the longest time without a write below it that\n"
        "raises no warning.\n"
        "Example: getpolicy /metrics",
    .options = {},
    .arguments_max = 1,
    .run = run_getpolicy,
    .takes = {Takes::path},
};

}  // namespace gfs::cli
