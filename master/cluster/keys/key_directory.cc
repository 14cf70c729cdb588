#include "master/cluster/keys/key_directory.h"

#include <algorithm>

#include "base/encoding/hash64.h"
#include "base/log.h"
#include "base/map_lookup.h"
#include "base/mutant.h"
#include "base/runtime/chores.h"

namespace gfs::master {

namespace {

constexpr Duration kKeyListPoll = 200ms;
constexpr Duration kWaitMax = 20s;
constexpr std::size_t kClientsMax = 10'000;

// The roles whose keys every client may need in order to connect.
constexpr bus::Roles kNodes = bus::kMaster | bus::kChunkserver | bus::kShadow;

}  // namespace

// Adds the current addresses of masters. A master that listens on a wildcard learns its address only after it starts.
std::vector<bus::Address> KeyDirectory::addresses_of(const bus::KeyInfo& key) const {
  std::vector<bus::Address> all = key.addresses;
  const auto add = [&](bus::Address address) {
    if (!address.empty() && std::ranges::find(all, address) == all.end()) all.push_back(std::move(address));
  };
  if (key.role != bus::kMaster) return all;
  for (const bus::MasterInfo& one : state_.masters()) {
    if (hex(one.id) != key.node) continue;
    const bus::Address now = group_.address_of(one.id);
    if (!now.empty()) all = {now};  // it may have moved since it joined
  }
  if (key.key == keys_->own().key) add(group_.address_of({}));
  return all;
}

void KeyDirectory::refresh() {
  // The version stays that of the applied state, so that the next leader's list can replace one from the view.
  const MasterState& state = view() != nullptr ? *view() : state_;
  // The first keys are not logged yet, or never will be. In either case the cluster has no keys.
  if (state.keys().empty() && keys_->beside()) keys_->set({});
  if (state.keys().empty()) return;
  // The file says that keys are required: this master has not applied the end of its log yet.
  if (state.keys().open() && keys_->used() && !keys_->beside()) return;
  const WallMs now = state.time_at(executor_.now());
  std::vector<bus::KeyInfo> all;
  for (const auto& [key, one] : state.keys().all()) {
    if (state.keys().find(key, now) == nullptr) continue;
    all.push_back(one);
    all.back().addresses = addresses_of(one);
  }
  if (state_.keys().all().contains(new_admin_)) new_admin_ = {};
  const std::uint64_t version = bus::key_version(state_.epoch(), state_.keys().revision());
  const bool same = all == all_ && state.keys().open() == keys_optional_;
  if (same && version == version_ && generation_ == keys_->generation()) return;
  all_ = std::move(all);
  keys_optional_ = state.keys().open();
  version_ = version;
  saved_ = false;
  const Bytes contents = bus::encode(bus::WatchKeys::Reply{0, all_, keys_optional_});
  revision_ = std::max<std::uint64_t>(hash64(contents.data(), contents.size()), 1);
  (void)keys_->update(bus::known_keys(all_), keys_optional_, version_);  // a master that is behind keeps the newer list
  generation_ = keys_->generation();
}

Result<> KeyDirectory::keep_first() const {
  return keep_ ? keep_(endpoint_->cluster(), {{address(), keys_->own().key}}, true) : Result<>();
}

Task<> KeyDirectory::adopt(bus::AdoptKey ask) {
  const MasterId leader = group_.leader();
  if (leader.value == 0 || leader == group_.self()) co_return;
  const bool admin = ask.admin;
  (void)co_await endpoint_->call(bus::Peer::at(group_.address_of(leader)), std::move(ask), bus::CallOptions{});
  if (admin) new_admin_ = {};  // it may be revoked before this master sees it in the log
}

void KeyDirectory::serve(bus::Endpoint& endpoint) {
  endpoint_ = &endpoint;
  endpoint.serve<&KeyDirectory::watch>(*this);
  endpoint.on_change([this](ClientId client, const bus::Identity& identity) {
    const auto found = clients_.find(client);
    if (found != clients_.end() && found->second == identity.name) return;
    if (clients_.size() >= kClientsMax) clients_.clear();
    clients_[client] = identity.name;
  });
}

std::string KeyDirectory::name_of(ClientId client) const { return find_or(clients_, client); }

Task<> KeyDirectory::run() {
  while (true) {
    refresh();
    Result<> done;
    if (keys_->used() && !saved_ && keep_ && view() == nullptr) {
      std::vector<bus::KnownMaster> known = all_.empty() ? std::vector<bus::KnownMaster>() : keys_->known_masters();
      // A new cluster logs the admin's key first. Do not save yet: a key file without masters means that keys are
      // disabled.
      if (!known.empty()) {
        done = keep_(endpoint_->cluster(), std::move(known), keys_optional_);
        saved_ = done.has_value();
      }
    }
    if (done && keys_optional_ && !state_.keys().all().contains(keys_->own().key)) {
      bus::AdoptKey own{keys_->own().key, hex(group_.self())};
      done = co_await adopt(std::move(own)).outcome();
    }
    if (done && !new_admin_.nil() && !MUTANT("new_admin_needs_leader")) {
      bus::AdoptKey admin{new_admin_, {}, true};
      done = co_await adopt(std::move(admin)).outcome();
    }
    if (!done) log::write_limited(log::Level::warn, "key_not_ready", {{"why", done.error().text()}});
    co_await sleep_for_chore(executor_, kKeyListPoll);
  }
}

Task<bus::WatchKeys::Reply> KeyDirectory::watch(bus::WatchKeys ask, bus::Caller caller) {
  const Duration wait = std::min<Duration>(std::chrono::milliseconds(ask.wait_ms), kWaitMax);
  const Instant end = executor_.now() + wait;
  const auto current = [this] { return group_.current ? group_.current() : group_.leader().value != 0; };
  while (revision_ == ask.revision && current() && executor_.now() < end)
    co_await sleep_for_chore(executor_, kKeyListPoll);
  // Its list may be old, and stay so. Servers must hear of revocations; for others any list is better than none.
  const bool follows = ask.wait_ms > 0 || (caller.role & (bus::kChunkserver | bus::kShadow)) != 0;
  // A server that has restarted beside the last master has no list, and could accept no reader.
  const bool first_list = ask.revision == 0 && view() != nullptr && !MUTANT("survivor_withholds_keys");
  if (follows && !first_list && !current())
    co_await fail(Code::unavailable, "this master is not up to date with a leader");
  bus::WatchKeys::Reply reply{revision_, {}, keys_optional_, version_};
  if (revision_ == ask.revision) co_return reply;
  const bool node = (caller.role & kNodes) != 0;
  std::ranges::copy_if(all_, std::back_inserter(reply.keys),
                       [&](const bus::KeyInfo& one) { return node || (one.role & kNodes) != 0; });
  co_return reply;
}

std::vector<bus::MasterKey> KeyDirectory::masters() const {
  std::vector<bus::MasterKey> all;
  for (const bus::KeyInfo& one : all_) {
    if (one.role != bus::kMaster) continue;
    for (const bus::Address& address : one.addresses) all.push_back({address, one.key});
  }
  return all;
}

}  // namespace gfs::master
