#include "master/cluster/keys/key_service.h"

#include <algorithm>

#include "base/log.h"
#include "base/mutant.h"
#include "base/scope_exit.h"
#include "bus/security/roles.h"
#include "master/cluster/keys/path_limit.h"

namespace gfs::master {

namespace {

constexpr WallMs kOverlap = 10 * 60'000;  // how long a renewed key stays valid
constexpr std::uint64_t kInvitedMin = 1000, kInvitedMax = 30ull * 24 * 3600 * 1000;
constexpr Duration kTidyEvery = 60s;

// The time for a new key to reach all nodes. The reply waits for it, because the owner may use the key immediately.
constexpr Duration kKeyPropagation = 1s;

// Returns the expiry time of a key that has a successor.
std::int64_t overlap_end(const bus::KeyInfo& key, WallMs now) {
  return key.until_ms == 0 ? now + kOverlap : std::min<std::int64_t>(key.until_ms, now + kOverlap);
}

}  // namespace

void KeyService::serve(bus::Endpoint& endpoint) {
  cluster_ = endpoint.cluster();
  endpoint.serve<&KeyService::invite>(*this);
  endpoint.serve<&KeyService::join>(*this);
  endpoint.serve<&KeyService::list>(*this);
  endpoint.serve<&KeyService::revoke>(*this);
  endpoint.serve<&KeyService::renew>(*this);
  endpoint.serve<&KeyService::init>(*this);
  endpoint.serve<&KeyService::require>(*this);
  endpoint.serve<&KeyService::adopt>(*this);
}

Result<const bus::KeyInfo*> KeyService::sender(const KeyTable& keys, const bus::Caller& caller) const {
  if (keys.empty()) return fail(Code::refused, "the cluster has no keys; run `gfs-cli key init` to enable them");
  const bus::KeyInfo* key = caller.sender ? keys.find(caller.sender->key, now()) : nullptr;
  if (key == nullptr || key->role != caller.role)
    return fail(Code::not_allowed, "the sender has no key of this cluster, or not for this role");
  return key;
}

std::vector<bus::PublicKey> KeyService::expired_keys(const KeyTable& keys) const {
  std::vector<bus::PublicKey> all;
  for (const auto& [key, one] : keys.all()) {
    if (keys.find(key, now()) == nullptr) all.push_back(key);
  }
  return all;
}

bus::KeyInfo KeyService::own_key() const {
  const std::string& self = settings_.self;
  return {.key = settings_.keys->own().key, .name = "master-" + self.substr(0, 8), .role = bus::kMaster, .node = self};
}

bool KeyService::is_running(const bus::KeyInfo& key) const {
  if (key.role == bus::kChunkserver) {
    const std::optional<ServerId> server = ServerId::parse(key.node);
    return server && settings_.is_up(*server);
  }
  return key.node == settings_.self || std::ranges::any_of(state_.masters(), [&](const bus::MasterInfo& one) {
           return hex(one.id) == key.node && settings_.answers(one.id);
         });
}

Task<> KeyService::run() {
  while (!settings_.keys->used()) co_await executor_.sleep(1s);
  while (true) {
    const auto tidy = [this](const KeyTable& keys) -> Result<ChangeKeysOp> {
      ChangeKeysOp op;
      op.removed = expired_keys(keys);
      if (!keys.all().contains(settings_.keys->own().key)) op.set.push_back(own_key());
      const bool any = std::ranges::any_of(
          keys.all(), [](const auto& one) { return one.second.role == bus::kAdmin && one.second.until_ms == 0; });
      const bus::PublicKey& admin = any ? directory_.new_admin() : settings_.admin;
      if (!admin.nil() && !keys.all().contains(admin))
        op.set.push_back({.key = admin, .name = "admin", .role = bus::kAdmin, .node = {}});
      return op;
    };
    const Result<> done = co_await changes_.commit(tidy).outcome();
    if (!done) log::write_limited(log::Level::warn, "keys_not_tidied", {{"why", done.error().text()}});
    co_await executor_.sleep(done ? kTidyEvery : 1s);
  }
}

Task<bus::InviteKey::Reply> KeyService::invite(bus::InviteKey ask, bus::Caller caller) {
  (void)co_await sender(state_.keys(), caller);
  const bool known = bus::name_of(static_cast<bus::Role>(ask.role)) != "?";
  if (!known) co_await fail(Code::invalid_argument, "there is no role {}", ask.role);
  // A monitoring system does not join. It sends the token itself as a reusable bearer token.
  const bool bearer = ask.role == bus::kMetrics;
  if (!(bearer && ask.for_ms == 0) && (ask.for_ms < kInvitedMin || ask.for_ms > kInvitedMax))
    co_await fail(Code::invalid_argument, "a token must be valid for between 1 s and 30 days");
  co_await changes_.commit([&](const KeyTable& keys) -> Result<ChangeKeysOp> {
    for (const auto& [key, one] : keys.all()) {
      const bus::Roles role = one.role == bus::kGuest ? one.grants : one.role;
      if (one.name != ask.name || keys.find(key, now()) == nullptr) continue;
      if (role == ask.role && one.path != ask.path)
        return fail(Code::already_exists, "the key of {} is for {}: gfs-cli key revoke {} comes first", one.name,
                    one.path.empty() ? "everything" : one.path, one.name);
      if (role == ask.role) continue;
      return fail(Code::already_exists,
                  "{0} is already the name of a key with the role {1}; choose another name, such as {0}-{2}", one.name,
                  bus::name_of(static_cast<bus::Role>(role)), bus::name_of(static_cast<bus::Role>(ask.role)));
    }
    if (!ask.path.empty()) {
      Result<> directory = check_limit_path(state_.names(), ask.path);
      if (!directory) return fail(std::move(directory));
    }
    ChangeKeysOp op;
    const auto before = keys.all().find(ask.key);
    if (before != keys.all().end() && before->second.role != bus::kGuest)
      return fail(Code::already_exists, "this is the key of {}", before->second.name);
    op.set.push_back({.key = ask.key,
                      .name = ask.name,
                      .role = bearer ? bus::kMetrics : bus::kGuest,
                      .grants = bearer ? bus::Roles() : ask.role,
                      .until_ms = ask.for_ms == 0 ? 0 : now() + static_cast<WallMs>(ask.for_ms),
                      .node = {},
                      .path = ask.path});
    op.removed = expired_keys(keys);
    std::erase(op.removed, ask.key);
    return op;
  });
  log::info("key_invited", {{"name", ask.name}, {"role", bus::name_of(static_cast<bus::Role>(ask.role))}});
  co_return bus::InviteKey::Reply{cluster_, directory_.masters(), std::move(ask.path)};
}

Task<bus::JoinCluster::Reply> KeyService::join(bus::JoinCluster ask, bus::Caller caller) {
  const bus::PublicKey invitation = caller.sender ? caller.sender->key : bus::PublicKey();
  bus::JoinCluster::Reply reply;
  bool fresh = false;
  co_await changes_.commit([&](const KeyTable& keys) -> Result<ChangeKeysOp> {
    Result<const bus::KeyInfo*> guest = sender(keys, caller);
    if (!guest) return fail(std::move(guest));
    reply.name = (*guest)->name;
    // A metrics token stays valid after it has been used to register a key.
    const bool bearer = (*guest)->role == bus::kMetrics;
    reply.role = bearer ? bus::Roles{bus::kMetrics} : (*guest)->grants;
    reply.path = (*guest)->path;
    const std::string asked = ask.key.text();
    if ((*guest)->node == asked) return ChangeKeysOp();  // the first answer was lost
    if (ask.fits != 0 && (ask.fits & reply.role) == 0)
      return with_advice("ask an admin for a new token with the right role (`key invite --role ROLE`)",
                         fail(Code::refused, "this invitation is for the role {}, which cannot be used here",
                              bus::name_of(static_cast<bus::Role>(reply.role))));
    if (!(*guest)->node.empty())
      return with_advice("ask an admin for a new token with the right role (`key invite --role ROLE`)",
                         fail(Code::refused, "this invitation was used already"));
    if (keys.all().contains(ask.key)) return fail(Code::already_exists, "this key is in use");
    ChangeKeysOp op;
    bus::KeyInfo used = **guest;
    used.node = asked;
    bus::KeyInfo own{.key = ask.key, .name = reply.name, .role = reply.role, .node = {}, .path = reply.path};
    if (bearer) own.until_ms = used.until_ms;
    op.set = {std::move(used)};
    // If a key with this name and role exists, the new key succeeds it, and the old key expires soon.
    for (const auto& [key, one] : keys.all()) {
      if (bearer || one.name != own.name || one.role != own.role) continue;
      if (!one.node.empty() && !MUTANT("join_ends_running_key")) {
        if (is_running(one))
          return fail(Code::unavailable,
                      "a machine with the name {} is running: stop it first, or invite this one under another name",
                      one.name);
        if (one.role == bus::kChunkserver) continue;  // bind() shows whether this is the same server
      }
      if (!one.node.empty()) {
        own.node = one.node;
        own.addresses = one.addresses;
      }
      op.set.push_back(one);
      op.set.back().until_ms = overlap_end(one, now());
    }
    op.set.push_back(std::move(own));
    fresh = true;
    return op;
  });
  if (fresh)
    log::info("key_joined", {{"name", reply.name},
                             {"role", bus::name_of(static_cast<bus::Role>(reply.role))},
                             {"key", ask.key.text()},
                             {"invitation", invitation.text()}});
  if (fresh) co_await executor_.sleep(kKeyPropagation);
  reply.masters = directory_.masters();
  reply.open = state_.keys().open();
  reply.version = directory_.version();
  co_return reply;
}

Task<bus::ListKeys::Reply> KeyService::list(bus::ListKeys, bus::Caller caller) {
  (void)co_await sender(state_.keys(), caller);
  co_return bus::ListKeys::Reply{directory_.all(), now()};
}

Task<bus::RevokeKeys::Reply> KeyService::revoke(bus::RevokeKeys ask, bus::Caller caller) {
  (void)co_await sender(state_.keys(), caller);
  bus::RevokeKeys::Reply reply;
  co_await changes_.commit([&](const KeyTable& keys) -> Result<ChangeKeysOp> {
    ChangeKeysOp op;
    std::size_t admins = 0;
    for (const auto& [key, one] : keys.all()) {
      const bool goes = one.name == ask.name || key.text() == ask.name;
      if (goes) op.removed.push_back(key);
      if (!goes && one.role == bus::kAdmin && one.until_ms == 0) ++admins;
      const auto is_it = [&](const bus::MasterInfo& master) { return hex(master.id) == one.node; };
      const bool member =
          one.role == bus::kMaster && (one.node == settings_.self || std::ranges::any_of(state_.masters(), is_it));
      if (goes && member)
        return fail(Code::refused, "{} is a master of the group; `gfs-cli master remove` also revokes its key",
                    one.name);
    }
    if (op.removed.empty()) return fail(Code::not_found, "there is no key '{}'", ask.name.substr(0, 64));
    if (admins == 0) return fail(Code::refused, "no admin would be left; invite another admin first");
    reply.revoked = static_cast<std::uint32_t>(op.removed.size());
    return op;
  });
  log::warn("key_revoked", {{"name", ask.name.substr(0, 64)}, {"keys", reply.revoked}});
  co_return reply;
}

Task<bus::Done> KeyService::renew(bus::RenewKey ask, bus::Caller caller) {
  co_await changes_.commit([&](const KeyTable& keys) -> Result<ChangeKeysOp> {
    Result<const bus::KeyInfo*> before = sender(keys, caller);
    if (!before) return fail(std::move(before));
    const auto there = keys.all().find(ask.key);
    if (there != keys.all().end()) {
      if (there->second.name == (*before)->name && there->second.role == (*before)->role) return ChangeKeysOp();
      return fail(Code::already_exists, "this key is in use");
    }
    ChangeKeysOp op;
    // Keep only the current key and its successor.
    for (const auto& [key, one] : keys.all()) {
      if (one.name == (*before)->name && one.role == (*before)->role && one.until_ms != 0 && key != (*before)->key)
        op.removed.push_back(key);
    }
    bus::KeyInfo old = **before, next = **before;
    next.key = ask.key;
    next.until_ms = 0;
    old.until_ms = overlap_end(old, now());
    op.set = {std::move(next), std::move(old)};
    return op;
  });
  co_await executor_.sleep(kKeyPropagation);
  co_return bus::Done{};
}

Task<bus::BeginKeys::Reply> KeyService::init(bus::BeginKeys, bus::Caller caller) {
  const bool repeated = begun_ && !caller.request.client.nil() && begun_->first == caller.request;
  if (repeated) co_return begun_->second;  // the first answer was lost
  const auto none = [this](const KeyTable& keys) -> Result<> {
    if (keys.empty() && !settings_.keys->used()) return {};
    return fail(Code::already_exists, "the cluster has keys already{}",
                keys.open() ? "; run `gfs-cli key require` to reject connections without a key" : "");
  };
  co_await none(state_.keys());
  if (std::exchange(beginning_, true)) co_await fail(Code::unavailable, "the first keys are being created");
  const ScopeExit begun([this] { beginning_ = false; });
  if (!settings_.make_admin) co_await fail(Code::refused, "this master keeps no keys");
  const bus::Address address = directory_.address();
  const bus::AdminKey admin = co_await settings_.make_admin(cluster_, {{address, settings_.keys->own().key}});
  co_await directory_.keep_first();
  co_await changes_.commit([&](const KeyTable& keys) -> Result<ChangeKeysOp> {
    Result<> still = none(keys);
    if (!still) return fail(std::move(still));
    ChangeKeysOp op;
    op.set = {own_key(), {.key = admin.key, .name = "admin", .role = bus::kAdmin, .node = {}}};
    op.doors = static_cast<std::uint8_t>(Doors::open);
    return op;
  });
  log::warn("keys_begun", {{"admin", admin.path}, {"others", "accepted without a key until `gfs-cli key require`"}});
  begun_.emplace(caller.request, bus::BeginKeys::Reply{admin.path, address});
  co_return begun_->second;
}

Task<> KeyService::adopt_admin(bus::PublicKey key, bus::Caller caller) {
  co_await changes_.commit([&](const KeyTable& keys) -> Result<ChangeKeysOp> {
    Result<const bus::KeyInfo*> master = sender(keys, caller);
    if (!master) return fail(std::move(master));
    const auto is_sender = [&](const bus::MasterInfo& one) { return hex(one.id) == (*master)->node; };
    if (caller.role != bus::kMaster || std::ranges::none_of(state_.masters(), is_sender))
      return fail(Code::not_allowed, "only a member of the group may register the key of an admin");
    ChangeKeysOp op;
    if (!keys.all().contains(key)) op.set.push_back({.key = key, .name = "admin", .role = bus::kAdmin});
    return op;
  });
  log::warn("admin_added", {{"key", key.text()}, {"by", caller.sender->name}});
}

Task<bus::Done> KeyService::adopt(bus::AdoptKey ask, bus::Caller caller) {
  if (ask.admin) {
    co_await adopt_admin(ask.key, std::move(caller));
    co_return bus::Done{};
  }
  bool fresh = false;
  co_await changes_.commit([&](const KeyTable& keys) -> Result<ChangeKeysOp> {
    if (!keys.open()) return fail(Code::not_allowed, "a new key needs an invitation");
    const auto is_it = [&](const bus::MasterInfo& master) { return hex(master.id) == ask.node; };
    const auto known =
        std::ranges::find_if(state_.servers(), [&](const auto& one) { return one.first.text() == ask.node; });
    const bool master = caller.role == bus::kMaster;
    if (master ? std::ranges::none_of(state_.masters(), is_it) : known == state_.servers().end())
      return fail(Code::not_found, "there is no such {} in the cluster", master ? "master" : "server");
    const auto there = keys.all().find(ask.key);
    if (there != keys.all().end() && there->second.node == ask.node) return ChangeKeysOp();
    if (there != keys.all().end()) return fail(Code::already_exists, "this key is in use");
    ChangeKeysOp op;
    for (const auto& [key, one] : keys.all()) {
      if (one.node == ask.node && one.role == caller.role) op.removed.push_back(key);
    }
    bus::KeyInfo& own = op.set.emplace_back();
    own.key = ask.key;
    own.name = fmt::format("{}-{}", master ? "master" : "server", ask.node.substr(0, 8));
    own.role = caller.role;
    own.node = ask.node;
    if (!master) own.addresses = {known->second.control};
    fresh = true;
    return op;
  });
  if (fresh) log::info("key_adopted", {{"node", ask.node}, {"key", ask.key.text()}});
  co_return bus::Done{};
}

KeyService::Keyless KeyService::without_key(const KeyTable& keys) const {
  Keyless out;
  const auto has_key = [&keys](const std::string& node) {
    return std::ranges::any_of(keys.all(), [&](const auto& one) { return one.second.node == node; });
  };
  for (const bus::MasterInfo& one : state_.masters()) {
    if (!has_key(hex(one.id))) out.here.push_back("the master at " + one.address);
  }
  for (const auto& [id, known] : state_.servers()) {
    if (has_key(id.text())) continue;
    if (settings_.is_up(id)) out.here.push_back(fmt::format("the server {} at {}", id, known.control));
    if (!settings_.is_up(id)) out.away.push_back(id);
  }
  return out;
}

Task<bus::RequireKeys::Reply> KeyService::require(bus::RequireKeys, bus::Caller caller) {
  Keyless without;
  co_await changes_.commit([&](const KeyTable& keys) -> Result<ChangeKeysOp> {
    Result<const bus::KeyInfo*> admin = sender(keys, caller);
    if (!admin) return fail(std::move(admin));
    without = without_key(keys);
    if (!keys.open()) return ChangeKeysOp();
    if (!without.here.empty())
      return fail(Code::unavailable, "{} of the nodes have no key yet, among them {}", without.here.size(),
                  without.here.front());
    ChangeKeysOp op;
    op.doors = static_cast<std::uint8_t>(Doors::keys_only);
    return op;
  });
  log::warn("keys_required", {{"servers_without", without.away.size()}});
  co_return bus::RequireKeys::Reply{std::move(without.away)};
}

Result<> KeyService::check_address(const KeyTable& keys, const std::string& node, const bus::Address& address) const {
  const auto near = [](const bus::Address& one, const bus::Address& other) {
    const std::vector<bus::Address> controls = bus::controls_of(one);
    return std::ranges::find(controls, other) != controls.end();
  };
  std::vector<bus::MasterKey> masters = directory_.masters();
  // The directory does not know the addresses that were bound earlier in the same batch.
  for (const auto& [key, one] : keys.all()) {
    const bus::KeyInfo* logged = one.role == bus::kMaster ? state_.keys().find(key, now()) : nullptr;
    if (logged == nullptr || logged->addresses == one.addresses) continue;
    for (const bus::Address& bound : one.addresses) masters.push_back({bound, key});
  }
  for (const bus::MasterKey& one : masters) {
    const auto key = keys.all().find(one.key);
    const bool own = key != keys.all().end() && key->second.node == node;
    if (!own && (near(address, one.address) || near(one.address, address)))
      return fail(
          Code::refused,
          "the address {} is taken: the group lists a master at {}. If that master is gone, run `gfs-cli master "
          "remove {}`",
          address, one.address, one.address);
  }
  return {};
}

Task<> KeyService::bind(bus::Caller caller, std::string node, bus::Address address, std::string before) {
  if (!caller.sender) co_return;
  co_await changes_.commit([&](const KeyTable& keys) -> Result<ChangeKeysOp> {
    Result<const bus::KeyInfo*> key = sender(keys, caller);
    if (!key) return fail(std::move(key));
    const std::vector<bus::Address> addresses{address};
    const std::string& owner = (*key)->node;
    if (owner == node && (*key)->addresses == addresses) return ChangeKeysOp();
    const auto belongs_to = [&](const std::string& other) {
      return fail(Code::refused,
                  "the key of {} belongs to {}, not to {}; run `gfs-cli key revoke {}`, then invite it again",
                  (*key)->name, other, node, (*key)->name);
    };
    if (!owner.empty() && owner != node && owner != before) return belongs_to(owner);
    ChangeKeysOp op;
    for (const auto& [other, one] : keys.all()) {
      // The next key of a server: only now is it certain that the same server has it.
      if (owner.empty() && one.name == (*key)->name && one.role == (*key)->role && !one.node.empty() &&
          keys.find(other, now()) != nullptr) {
        if (one.node != node) return belongs_to(one.node);
        op.set.push_back(one);
        op.set.back().until_ms = overlap_end(one, now());
      }
      if (one.node == node && one.name != (*key)->name && keys.find(other, now()) != nullptr)
        return fail(Code::refused, "{} has the key of {}, not of {}; run `gfs-cli key revoke {}` to replace it", node,
                    one.name, (*key)->name, one.name);
    }
    // A master with a damaged directory keeps its key and its address, and gets a new id.
    Result<> free = check_address(keys, owner.empty() ? node : owner, address);
    if (!free) return fail(std::move(free));
    op.set.push_back(**key);
    op.set.back().node = node;
    op.set.back().addresses = addresses;
    return op;
  });
}

}  // namespace gfs::master
