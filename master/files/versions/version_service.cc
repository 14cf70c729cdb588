#include "master/files/versions/version_service.h"

namespace gfs::master {

void VersionService::serve(bus::Endpoint& endpoint) {
  constexpr Duration kReadersReturn = 10s;  // to a group's new leader, which has none of their holds
  endpoint.serve<&VersionService::claim>(*this);
  const Instant known_from = executor_.now() + (state_.masters().size() > 1 ? kReadersReturn : 0s);
  journal_.watch_readers([this, known_from] { return !holds_.all().empty() || executor_.now() < known_from; });
}

Task<> VersionService::run() {
  while (true) {
    co_await executor_.sleep(1s);
    holds_.forget_lapsed(executor_.now());
    KeepReadFilesOp keep;
    for (const auto& [key, until] : holds_.all()) {
      if (is_due_soon(key.first)) keep.files.push_back(key.first);
    }
    if (!keep.files.empty()) (void)co_await journal_.commit(std::move(keep)).outcome();
    if (state_.restored().is_unsettled()) continue;  // the claims show which files were being rewritten
    if (state_.claims().first_lapsed(journal_.now())) (void)co_await journal_.commit(LapseClaimsOp{}).outcome();
  }
}

Task<bus::Done> VersionService::claim(bus::ClaimFile ask, bus::Caller caller) {
  const ClaimFileOp op{ask};
  (void)co_await journal_.commit(op, caller.request, 0, caller.index);
  co_return bus::Done{};
}

bool VersionService::is_due_soon(InodeId file) {
  constexpr WallMs kSoonMs = 15'000;  // longer than an election
  const Namespace& names = state_.names();
  if (names.inode(file) == nullptr) return false;
  InodeId head = names.main_name(file);
  while (names.inode(head)->parent.value != 0) head = names.inode(head)->parent;
  const std::optional<TrashItem> item = names.trash().find(head);
  return item && item->until > journal_.now() && item->until < journal_.now() + kSoonMs;
}

}  // namespace gfs::master
