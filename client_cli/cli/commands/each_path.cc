#include "client_cli/cli/commands/each_path.h"

#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

// Whether the remaining paths would fail in the same way, perhaps after another long wait. Examples are an unreachable
// cluster, and --req with several paths.
bool aborts_remaining_paths(Session& session, const Error& error) {
  return error.code == Code::cancelled || error.code == Code::unreachable || error.code == Code::deadline ||
         error.code == Code::invalid_argument || session.out().reader_left();
}

}  // namespace

Result<int> for_each_path(Session& session, std::string_view verb, const Words& texts,
                          const std::function<Result<>(const std::string& path)>& work) {
  Words paths;
  for (const std::string& text : texts) {
    Result<std::string> path = session.path(text);
    if (!path) return fail(std::move(path));
    paths.push_back(std::move(*path));
  }
  std::size_t done = 0, failed = 0;
  int first = kOk;
  for (const std::string& path : paths) {
    Result<> one = work(path);
    if (one) {
      ++done;
      continue;
    }
    const std::size_t left = paths.size() - done - failed - 1;
    const bool last = aborts_remaining_paths(session, one.error());
    if (paths.size() == 1 || (last && done + failed == 0) || one.error().code == Code::cancelled ||
        session.out().reader_left())
      return fail(std::move(one));
    const int code = session.report(verb, one.error());
    if (++failed == 1) first = code;
    if (!last) continue;
    if (left > 0) session.warn(fmt::format("{} more were not tried", left));
    break;
  }
  return failed == 0 ? kOk : done > 0 ? kPartly : first;
}

}  // namespace gfs::cli
