#include "master/log/consensus/endorser.h"

#include <algorithm>
#include <set>
#include <utility>

#include "master/log/consensus/text_file.h"

namespace gfs::master {

namespace {

constexpr const char* kEndorsementsPath = "endorsements";

}  // namespace

Task<> Endorser::load() {
  const std::vector<std::string> lines = co_await load_hints(disk_, kEndorsementsPath);
  (void)held_.add(keys_.cluster(), lines);
  changed_ = changed_ || lines != held_.texts();
}

bool Endorser::sign() {
  if (std::exchange(generation_, keys_.generation()) == keys_.generation() || keys_.version() == 0) return false;
  std::set<bus::PublicKey> listed;
  for (const bus::KnownMaster& one : keys_.known_masters()) listed.insert(one.key);
  const bus::Endorsement* last = held_.of(keys_.own().key);
  if (!listed.contains(keys_.own().key) || (last != nullptr && std::ranges::equal(last->masters, listed))) return false;
  const bool added =
      held_.add(bus::Endorsement::sign(keys_.cluster(), keys_.own(), keys_.version(), {listed.begin(), listed.end()}));
  changed_ = changed_ || added;
  return added;
}

void Endorser::merge(const std::vector<std::string>& texts) {
  if (held_.add(keys_.cluster(), texts)) changed_ = true;
}

std::vector<std::string> Endorser::texts() {
  (void)sign();
  return held_.texts();
}

Task<> Endorser::save() {
  if (!std::exchange(changed_, false)) co_return;
  Result<> saved = co_await save_lines(disk_, kEndorsementsPath, held_.texts()).outcome();
  changed_ = changed_ || !saved;
  co_await std::move(saved);
}

}  // namespace gfs::master
