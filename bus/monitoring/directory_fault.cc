#include "bus/monitoring/directory_fault.h"

#include "base/disk/small_file.h"

namespace gfs::bus {

Task<> report_directory_fault(Endpoint& endpoint, std::vector<Address> masters, ReportDirectoryFault report) {
  std::vector<Task<Done>> calls;
  calls.reserve(masters.size());
  for (const Address& master : masters) calls.push_back(endpoint.call(Peer::at(master), report, {.deadline = 2s}));
  (void)co_await all_of(std::move(calls));
}

Task<> report_failed_start(Endpoint& endpoint, std::vector<Address> masters, std::string node, Error error) {
  const auto others = {Code::read_only,       Code::no_space,       Code::not_formatted,
                       Code::wrong_version,   Code::conflict,       Code::is_a_directory,
                       Code::not_a_directory, Code::already_exists, Code::malformed};
  if (!is_damage(error) && std::ranges::count(others, error.code) == 0) co_return;
  ReportDirectoryFault report{std::move(node), std::move(error.message)};
  co_await report_directory_fault(endpoint, std::move(masters), std::move(report));
}

}  // namespace gfs::bus
