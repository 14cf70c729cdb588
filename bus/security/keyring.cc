#include "bus/security/keyring.h"

#include <sodium.h>

#include <algorithm>
#include <charconv>

#include "base/map_lookup.h"
#include "base/mutant.h"
#include "base/text.h"
#include "bus/messages/keys.h"

namespace gfs::bus {

namespace {

// Data, events and gossip use the ports after that of the control address.
constexpr unsigned kPortsAfter = 3;

// The distance from a regular port to its side port.
constexpr unsigned kSidePortOffset = 5;

constexpr std::size_t kLearnedMax = 256, kSharedMax = 4096, kExpectedMax = 32;

// The maximum number of keys to try at one address.
constexpr std::size_t kCandidateKeysMax = 16;

}  // namespace

std::vector<Address> controls_of(const Address& address) {
  std::vector<Address> all{address};
  if (!address.starts_with("tcp://")) {
    for (std::string_view end : {".data", ".events", ".gossip"}) {
      if (address.ends_with(end)) all.push_back(address.substr(0, address.size() - end.size()));
    }
    return all;
  }
  const std::size_t begin = address.rfind(':') + 1;
  const unsigned port = parse_integer<unsigned>(address.substr(begin)).value_or(0);
  for (unsigned down = 1; down <= kPortsAfter && down < port; ++down)
    all.push_back(address.substr(0, begin) + std::to_string(port - down));
  return all;
}

Address beside(const Address& address) {
  if (address.starts_with("inproc://")) return address;
  if (!address.starts_with("tcp://")) return address + ".keys";
  const std::size_t begin = address.rfind(':') + 1;
  unsigned port = 0;
  (void)std::from_chars(address.data() + begin, address.data() + address.size(), port);
  return address.substr(0, begin) + std::to_string(port == 0 ? 0 : port + kSidePortOffset);
}

Keyring::Keyring(KeyPair own, std::vector<KnownMaster> masters, bool beside) : own_(std::move(own)) {
  std::vector<Known> known;
  for (KnownMaster& one : masters) known.push_back({{one.key, "master", kMaster, {}}, {std::move(one.address)}});
  set(std::move(known));
  migrating_ = prefer_side_port_ = beside;
}

Keyring::Keyring(const KeyFile& file) : Keyring(file.pair, file.masters, file.beside) {
  cluster_ = file.cluster;
  version_ = file.version;
}

std::vector<Keyring::Known> known_keys(const std::vector<KeyInfo>& keys) {
  std::vector<Keyring::Known> known;
  known.reserve(keys.size());
  for (const KeyInfo& one : keys)
    known.push_back({{one.key, one.name, static_cast<Role>(one.role), one.node, one.path}, one.addresses});
  return known;
}

void Keyring::set(std::vector<Known> all, bool open) {
  listed_ = std::move(all);
  // Keys are optional only during a migration, in which authenticated connections use the side ports.
  keys_optional_ = migrating_ = prefer_side_port_ = open;
  rebuild();
}

bool Keyring::update(std::vector<Known> all, bool open, std::uint64_t version) {
  if (version < listed_version_ && !MUTANT("own_key_list_only")) return false;
  if (version < version_ && !MUTANT("own_key_list_only")) {
    const auto is_master = [](const Known& one) { return one.identity.role == kMaster; };
    std::erase_if(all, [&](const Known& one) { return is_master(one) && !find(one.identity.key); });
    std::ranges::copy_if(listed_, std::back_inserter(all), is_master);
  }
  if (version >= endorsed_.version) endorsed_ = {};
  listed_version_ = std::max(listed_version_, version);
  version_ = std::max(version_, version);
  set(std::move(all), open);
  return true;
}

void Keyring::trust(const Endorsement& endorsement) {
  if (endorsement.version <= endorsed_.version) return;
  endorsed_ = endorsement;
  rebuild();
}

void Keyring::admit_guest(const PublicKey& key) {
  guest_ = key;
  rebuild();
}

void Keyring::rebuild() {
  auto next = std::make_shared<Table>();
  for (const Known& one : listed_) {
    const PublicKey key = one.identity.key;
    for (const Address& address : one.addresses) {
      const auto [first, last] = next->by_address.equal_range(address);
      if (std::none_of(first, last, [&](const auto& any) { return any.second == key; }))
        next->by_address.emplace(address, key);
    }
    const bool fresh = next->keys.emplace(key, std::make_shared<const Identity>(one.identity)).second;
    if (fresh && !one.identity.node.empty()) next->by_node.emplace(one.identity.node, key);
  }
  for (const PublicKey& key : endorsed_.masters)
    next->keys.emplace(key, std::make_shared<const Identity>(Identity{key, "master", kMaster, {}}));
  if (!guest_.nil())
    next->keys.emplace(guest_, std::make_shared<const Identity>(Identity{guest_, "guest", kGuest, {}}));
  std::shared_ptr<const Table> before;
  {
    const std::lock_guard lock(mutex_);
    before = std::exchange(table_, next);
  }
  ++generation_;
  // Guest keys are short-lived, so removing one does not count as a revocation.
  const bool any_revoked = before && std::ranges::any_of(before->keys, [&](const auto& one) {
                             return one.second->role != kGuest && !next->keys.contains(one.first);
                           });
  std::erase_if(learned_, [&](const auto& one) { return !next->keys.contains(one.second); });
  notify_observers(any_revoked);
}

void Keyring::learn(const Address& address, const PublicKey& key) {
  const auto found = learned_.find(address);
  if (found != learned_.end() ? found->second == key : learned_.size() >= kLearnedMax) return;
  learned_[address] = key;
  notify_observers(false);
}

void Keyring::learn_beside(bool beside) {
  if (std::exchange(prefer_side_port_, beside) != beside) notify_observers(false);
}

void Keyring::notify_observers(bool revoked) {
  for (const auto& [id, observer] : std::map(observers_)) observer(revoked);
}

Keyring::ObserverId Keyring::on_change(std::function<void(bool)> observer) {
  observers_.emplace(++last_observer_, std::move(observer));
  return last_observer_;
}

std::shared_ptr<const Keyring::Table> Keyring::table() const {
  const std::lock_guard lock(mutex_);
  return table_;
}

bool Keyring::lets_in(const PublicKey& key, bool listens) const {
  const std::shared_ptr<const Table> all = table();
  const auto found = all->keys.find(key);
  if (found == all->keys.end()) return false;
  const Identity& holder = *found->second;
  return !listens || (holder.role != kMetrics && holder.role != kGuest && holder.path.empty());
}

std::shared_ptr<const Identity> Keyring::find(const PublicKey& key) const { return find_or(table_->keys, key); }

std::vector<PublicKey> Keyring::keys_of(std::string_view node) const {
  std::vector<PublicKey> keys;
  const auto [first, last] = table_->by_node.equal_range(node);
  for (auto one = first; one != last; ++one) keys.push_back(one->second);
  return keys;
}

const Secret& Keyring::shared_with(const PublicKey& key) {
  if (const auto known = shared_.find(key); known != shared_.end()) return known->second;
  if (shared_.size() >= kSharedMax) shared_.clear();
  Secret& shared = shared_[key];
  // This fails only for degenerate public keys. Use a random secret for them, which no peer can know.
  if (crypto_box_beforenm(shared.bytes.data(), key.bytes.data(), own_.secret.bytes.data()) != 0)
    shared = Secret::random();
  return shared;
}

std::vector<Address> Keyring::masters() const {
  std::vector<Address> all;
  const auto add = [&](const Address& address, const PublicKey& key) {
    const auto found = table_->keys.find(key);
    const bool master = found != table_->keys.end() && found->second->role == kMaster;
    if (master && std::ranges::find(all, address) == all.end()) all.push_back(address);
  };
  for (const auto& [address, key] : table_->by_address) add(address, key);
  // Include masters that were restored at a new address. learned_ also has their other ports, which are skipped.
  for (const auto& [address, key] : learned_) {
    const bool other_port = std::ranges::any_of(controls_of(address), [&](const Address& one) {
      return one != address && (table_->by_address.contains(one) || learned_.contains(one));
    });
    if (!other_port) add(address, key);
  }
  for (const Address& one : expected_) {
    if (std::ranges::find(all, one) == all.end()) all.push_back(one);
  }
  return all;
}

bool Keyring::is_other_node(const Address& address) const {
  if (listed_version_ == 0) return false;
  const std::vector<Address> all = masters();
  return std::ranges::none_of(controls_of(address),
                              [&](const Address& one) { return std::ranges::count(all, one) > 0; });
}

std::vector<KnownMaster> Keyring::known_masters() const { return listed_with(kMaster); }

std::vector<KnownMaster> Keyring::known_servers() const { return listed_with(kChunkserver); }

std::vector<KnownMaster> Keyring::listed_with(Role role) const {
  std::vector<KnownMaster> all;
  for (const Known& one : listed_) {
    if (one.identity.role != role) continue;
    for (const Address& address : one.addresses) {
      KnownMaster master{address, one.identity.key};
      if (std::ranges::find(all, master) == all.end()) all.push_back(std::move(master));
    }
  }
  return all;
}

std::vector<PublicKey> Keyring::master_keys() const {
  std::vector<PublicKey> all;
  for (const auto& [key, identity] : table_->keys) {
    if (identity->role == kMaster) all.push_back(key);
  }
  return all;
}

void Keyring::expect_master(const Address& address) {
  if (!address.empty() && expected_.size() < kExpectedMax) expected_.insert(address);
}

bool Keyring::waits_for(const Address& address) const {
  if (source_.busy && source_.busy(address)) return true;
  return !knows(address) && !expected_.contains(address) && refresh();
}

void Keyring::note_stranger(const Address& address) const {
  if (source_.stranger) source_.stranger(address);
}

std::vector<PublicKey> Keyring::listed_at(const Address& address) const {
  std::vector<PublicKey> keys;
  const PublicKey* answered = nullptr;
  // A key that has answered at a data or gossip port must not hide a newer key of that node.
  for (const Address& control : controls_of(address)) {
    const auto [first, last] = table_->by_address.equal_range(control);
    for (auto one = first; one != last && keys.size() < kCandidateKeysMax; ++one) keys.push_back(one->second);
    if (const auto found = learned_.find(control); answered == nullptr && found != learned_.end())
      answered = &found->second;
    if (!keys.empty()) break;
  }
  if (answered != nullptr) {
    std::erase(keys, *answered);
    keys.push_back(*answered);
  }
  return keys;
}

std::vector<PublicKey> Keyring::keys_at(const Address& address) const {
  std::vector<PublicKey> likely = listed_at(address);
  if (!likely.empty()) return likely;
  // A standby shares the key of its master.
  const std::shared_ptr<const Identity> self = find(own_.key);
  if (self && self->role == kMaster) likely.push_back(own_.key);
  for (const Role role : {kShadow, kMaster}) {  // the last ones are tried first
    for (const auto& [key, identity] : table_->keys) {
      if (identity->role == role && key != own_.key && likely.size() < kCandidateKeysMax) likely.push_back(key);
    }
  }
  return likely;
}

}  // namespace gfs::bus
