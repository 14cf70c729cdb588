#include "master/files/shadow/masters_to_follow.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace gfs::master {

namespace {

constexpr std::size_t kMembersMax = 16;  // more than a group can have

}  // namespace

MastersToFollow::MastersToFollow(std::vector<bus::Address> given) : given_(std::move(given)), all_(given_) {
  CHECK(!given_.empty(), "a shadow follows a master");
  current_ = given_.front();
}

bool MastersToFollow::has_others() const {
  return std::ranges::any_of(all_, [&](const bus::Address& one) { return one != current_; });
}

void MastersToFollow::learn(std::vector<bus::Address> members) {
  if (members.empty()) members.push_back(current_);
  members.resize(std::min(members.size(), kMembersMax));
  for (const bus::Address& one : given_) {
    if (std::ranges::count(members, one) == 0) members.push_back(one);
  }
  all_ = std::move(members);
}

void MastersToFollow::go_to_next() {
  auto next = std::ranges::find(all_, current_);
  if (next != all_.end()) ++next;
  current_ = next == all_.end() ? all_.front() : *next;
}

bool MastersToFollow::reject() {
  rejected_.insert(current_);
  return std::ranges::all_of(all_, [&](const bus::Address& one) { return rejected_.contains(one); });
}

}  // namespace gfs::master
