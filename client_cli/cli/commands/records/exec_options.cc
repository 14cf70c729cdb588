#include "client_cli/cli/commands/records/exec_options.h"

namespace gfs::cli {

Result<ExecOptions> exec_options(const Session& session, const Arguments& arguments) {
  ExecOptions options;
  options.command = arguments.value("exec");
  for (const std::string_view one : {"tries", "dead"}) {
    if (arguments.has(one) && !arguments.has("exec"))
      return fail(Code::invalid_argument, "--{}: only with --exec", one);
  }
  if (arguments.has("exec") && options.command.empty()) return fail(Code::invalid_argument, "--exec: no command");
  if (arguments.has("tries") && !arguments.has("dead"))
    return fail(Code::invalid_argument, "--tries: --dead must say where records go that failed too often");
  if (!arguments.has("dead")) return options;
  Result<std::string> dead = session.path(arguments.value("dead"));
  if (!dead) return fail(std::move(dead));
  options.retries.dead_letter = *dead;
  Result<std::uint64_t> tries = arguments.number("tries", client::RetryRules::kDefaultTries, 1, 1'000'000);
  if (!tries) return fail(std::move(tries));
  options.retries.max_tries = static_cast<std::uint32_t>(*tries);
  return options;
}

}  // namespace gfs::cli
