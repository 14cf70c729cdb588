#include "client_cli/cli/session/diagnosis.h"

#include "base/units.h"

namespace gfs::cli {

bus::Diagnose::Reply ask_diagnosis(Session& session, const bus::ClusterStatus::Reply& status) {
  if (!status.follows.empty()) return {};
  const auto ask = [](Filesystem& filesystem) { return filesystem.diagnose(); };
  return session.run<bus::Diagnose::Reply>(ask).value_or(bus::Diagnose::Reply());
}

void warn_of_missing_space(Session& session) {
  const auto ask = [](Filesystem& filesystem) { return filesystem.status(); };
  const Result<bus::ClusterStatus::Reply> status = session.run<bus::ClusterStatus::Reply>(ask);
  if (!status || status->room.missing == 0) return;
  session.out().note(
      fmt::format("warning: the servers lack {} of disk space, so repair and drains cannot finish; add a machine or a "
                  "disk, or remove files",
                  format_size(status->room.missing)));
}

std::string colored_health(const Output& out, const std::string& health) {
  return out.colored(health == "OK"     ? Output::Color::good
                     : health == "WARN" ? Output::Color::warning
                                        : Output::Color::bad,
                     health);
}

}  // namespace gfs::cli
