// A master of a cluster with keys: authorization, and the life cycle of keys.
#include <gtest/gtest.h>

#include <set>

#include "bus/messages/backup.h"
#include "bus/messages/keys.h"
#include "bus/security/roles.h"
#include "master/state/cursors.h"
#include "tests/bus/example_messages.h"
#include "tests/master/master_fixture.h"

namespace gfs::master {
namespace {

bus::KeyPair pair(std::uint8_t number) {
  bus::Secret seed;
  seed.bytes[0] = number;
  return bus::KeyPair::from(seed);
}

class KeysTest : public MasterTest {
 protected:
  ~KeysTest() override { kill_master(); }  // the keys must outlive it

  void begin() {
    kill_master();
    settings.keys = &ring;
    settings.first_admin = pair(2).key;
    ASSERT_TRUE(start_master());
    ASSERT_TRUE(wait([&] { return ring.find(pair(2).key) != nullptr; }));
    use(2);
  }
  // The client's connection has this key from now on, as the master knows it.
  void use(std::uint8_t number) { client_bus->use_key(ring.find(pair(number).key)); }
  void use(bus::Role role) {
    client_bus->use_key(std::make_shared<const bus::Identity>(bus::Identity{pair(99).key, "one", role, {}}));
  }
  void use_limited(const std::string& directory) {
    client_bus->use_key(
        std::make_shared<const bus::Identity>(bus::Identity{pair(99).key, "one", bus::kClient, {}, directory}));
  }
  Result<bus::InviteKey::Reply> invite(std::uint8_t number, bus::Role role, const std::string& name,
                                       std::uint64_t for_ms = 60'000) {
    use(2);
    return call(bus::InviteKey{pair(number).key, name, role, for_ms});
  }
  Result<bus::JoinCluster::Reply> join(std::uint8_t invitation, std::uint8_t number) {
    use(invitation);
    return call(bus::JoinCluster{pair(number).key});
  }
  // Sends all requests while the log is slow, and returns how many succeed within a few syncs.
  template <class M>
  std::ptrdiff_t call_together(const std::vector<M>& requests) {
    world.platter.set_faults({.sync_fixed = 200ms});
    std::vector<Task<typename M::Reply>> calls;
    for (const M& ask : requests) calls.push_back(client->call(bus::Peer::at(kMasterAddress), ask, {3s}));
    const auto replies = world.clock.run(all_of(std::move(calls))).value();
    return std::ranges::count_if(replies, [](const auto& reply) { return reply.has_value(); });
  }
  // Sends one request of each kind that this master serves. `visit<M>(name, reply)`.
  template <class Visit>
  void ask_everything(Visit visit) {
    bus::each_example_message([&]<class M>(const std::string& name, const M& example) {
      if constexpr (requires {
                      typename M::Reply;
                      M::senders;
                      M::kind;
                    }) {
        M ask = example;
        bus::CallOptions options{500ms};
        const auto reply = world.clock.run(client->call(bus::Peer::at(kMasterAddress), std::move(ask), options));
        if (reply || reply.error().code != Code::unknown_kind) visit.template operator()<M>(name, reply);
      }
    });
  }

  bus::Keyring ring{pair(1), {{kMasterAddress, pair(1).key}}};
};

TEST_F(KeysTest, ConcurrentChangesShareSyncsAndFailSeparately) {
  begin();
  std::vector<bus::InviteKey> invitations;
  for (std::uint8_t i = 10; i < 60; ++i)
    invitations.push_back({pair(i).key, fmt::format("camera{}", i), bus::kClient, 60'000});
  invitations[20].name = "not a name";
  const std::size_t before = call(bus::ListKeys{}).value().keys.size();
  EXPECT_EQ(call_together(invitations), 49);
  EXPECT_EQ(call(bus::ListKeys{}).value().keys.size(), before + 49);
}

TEST_F(KeysTest, AChangeSeesTheEarlierOnesOfItsBatch) {
  begin();
  ASSERT_TRUE(invite(10, bus::kClient, "first"));
  ASSERT_TRUE(invite(11, bus::kAdmin, "deputy"));
  use(11);
  EXPECT_EQ(call_together<bus::JoinCluster>({{pair(12).key}, {pair(13).key}, {pair(14).key}}), 1);
  use(2);
  EXPECT_EQ(call_together<bus::RevokeKeys>({{"first"}, {"deputy"}, {"admin"}}), 2) << "one admin must remain";
}

// Every kind of message in every role: it gets through if its declaration says so, and only then.
TEST_F(KeysTest, EachRoleMaySendWhatIsDeclared) {
  begin();
  int served = 0, refused = 0;
  for (bus::Role role : {bus::kMaster, bus::kShadow, bus::kChunkserver, bus::kClient, bus::kReader, bus::kAdmin,
                         bus::kMetrics, bus::kGuest}) {
    use(role);
    ask_everything([&]<class M>(const std::string& name, const Result<typename M::Reply>& reply) {
      const bool declared = (bus::senders_with_keys<M>() & role) != 0;
      const bool kept_out = !reply && reply.error().message.find("may not be sent by role") != std::string::npos;
      EXPECT_EQ(!kept_out, declared) << name << " by " << bus::name_of(role);
      ++(kept_out ? refused : served);
    });
  }
  EXPECT_GT(served, 150);
  EXPECT_GT(refused, 200);
}

// No request, including those added later, may give a limited key access outside its directory.
TEST_F(KeysTest, AKeyWithAPathReachesNothingElse) {
  begin();
  const std::set<std::string_view> harmless{
      "hello",      "master.status",     "master.close_client",  "key.renew",
      "key.watch",  "master.list_mutes", "node.spans",           "master.diagnose",
      "cursor.set", "cursor.list",       "master.list_snapshots"};
  // These use the key's own mount session. mount_steps_test.cc checks that the steps of a batch stay in the directory.
  const std::set<std::string_view> of_own_session{"mount.open", "mount.apply", "mount.wait"};
  ASSERT_TRUE(call(bus::MakeDirectory{"/elsewhere"}, request(1)));
  int kept_out = 0;
  for (bus::Role role : {bus::kClient, bus::kReader}) {
    client_bus->use_key(
        std::make_shared<const bus::Identity>(bus::Identity{pair(99).key, "one", role, {}, "/elsewhere"}));
    ask_everything([&]<class M>(const std::string& name, const Result<typename M::Reply>& reply) {
      if (harmless.contains(M::kind) || of_own_session.contains(M::kind)) return;
      ASSERT_FALSE(reply) << name;
      EXPECT_TRUE(reply.error().code == Code::not_allowed || reply.error().code == Code::not_found) << name;
      ++kept_out;
    });
  }
  EXPECT_GT(kept_out, 100);
}

TEST_F(KeysTest, AKeyWithAPathMayDoAllOfItsRoleThere) {
  begin();
  EXPECT_EQ(call(bus::InviteKey{pair(10).key, "x", bus::kClient, 60'000, "/a"}).error().code, Code::not_found);
  ASSERT_TRUE(call(bus::MakeDirectory{"/a"}, request(9)));
  EXPECT_EQ(call(bus::InviteKey{pair(10).key, "x", bus::kChunkserver, 60'000, "/a"}).error().code,
            Code::invalid_argument);
  for (const char* path : {"a", "/", "/a/../b"})
    EXPECT_EQ(call(bus::InviteKey{pair(10).key, "x", bus::kClient, 60'000, path}).error().code, Code::invalid_argument);
  ASSERT_TRUE(call(bus::MakeDirectory{"/other"}, request(1)));
  const auto secret = call(bus::CreateFile{"/other/f"}, request(2));
  ASSERT_TRUE(secret);
  ASSERT_TRUE(call(bus::InviteKey{pair(10).key, "anna", bus::kClient, 60'000, "/a"}));
  const auto joined = join(10, 11);
  ASSERT_TRUE(joined) << joined.error().text();
  EXPECT_EQ(joined->path, "/a");
  kill_master(true);
  ASSERT_TRUE(start_master());
  ASSERT_TRUE(wait([&] { return ring.find(pair(11).key) != nullptr; }));
  use(11);
  ASSERT_TRUE(call(bus::MakeDirectory{"/a", true}, request(3)));
  const auto own = call(bus::CreateFile{"/a/f"}, request(4));
  ASSERT_TRUE(own) << own.error().text();
  EXPECT_TRUE(call(bus::Stat{"/a"}));
  EXPECT_TRUE(call(bus::Rename{"/a/f", "/a/g", false}, request(5)));
  EXPECT_TRUE(call(bus::LocateForRead{own->inode}));
  EXPECT_EQ(call(bus::LocateForRead{secret->inode}).error().code, Code::not_allowed);
  EXPECT_EQ(call(bus::Rename{"/a/g", "/other/g", false}, request(6)).error().code, Code::not_allowed);
  EXPECT_EQ(call(bus::Remove{"/a", true, false}, request(7)).error().code, Code::not_allowed) << "the directory itself";
  EXPECT_EQ(call(bus::Stat{"/ab"}).error().code, Code::not_allowed) << "its name only begins the same";
  EXPECT_EQ(call(bus::List{"/"}).error().code, Code::not_allowed);
  EXPECT_TRUE(call(bus::Stat{"/"})) << "on the way";
}

TEST_F(KeysTest, AKeyWithAPathHasItsOwnCursors) {
  begin();
  ASSERT_TRUE(call(bus::SetCursor{"admin", bus::ReadFrom::now}));
  use_limited("/a/b");
  ASSERT_TRUE(call(bus::SetCursor{"own", bus::ReadFrom::now}));
  EXPECT_EQ(call(bus::SetCursor{"admin", bus::ReadFrom::now}).error().code, Code::already_exists);
  EXPECT_EQ(call(bus::RemoveCursor{"admin"}).error().code, Code::not_allowed);
  use(2);
  ASSERT_TRUE(call(bus::SetCursor{.name = "own", .from = bus::ReadFrom::cursor, .allow = true}));
  ASSERT_TRUE(call(bus::Checkpoint{}));
  begin();
  for (const auto& [directory, visible] : {std::pair{"/a/b", 1u}, {"/a", 1u}, {"/a/b/c", 0u}, {"/a/bc", 0u}}) {
    use_limited(directory);
    EXPECT_EQ(call_until_ok(bus::ListCursors{}).value().cursors.size(), visible) << directory;
  }
  use_limited("/a/b");
  EXPECT_GT(call(bus::SetCursor{"own", bus::ReadFrom::now}).value().allowed_ms, 0);
  for (std::size_t i = 1; i < Cursors::kMostInScope; ++i)
    ASSERT_TRUE(call(bus::SetCursor{std::to_string(i), bus::ReadFrom::now}));
  EXPECT_EQ(call(bus::SetCursor{"one more", bus::ReadFrom::now}).error().code, Code::too_large);
  EXPECT_TRUE(call(bus::RemoveCursor{"own"}));
}

TEST_F(KeysTest, AKeyWithAPathReachesOnlyItsOwnSnapshots) {
  begin();
  for (const char* path : {"/a/d", "/other"}) ASSERT_TRUE(call(bus::MakeDirectory{path, true}));
  ASSERT_TRUE(call(bus::CreateFile{"/a/d/f"}));
  ASSERT_TRUE(call(bus::CreateSnapshot{"/a", "daily"}));
  ASSERT_TRUE(call(bus::CreateSnapshot{"/other", "mirror:other"}));
  const InodeId foreign = call(bus::Stat{"/.snapshots/daily/d/f"}).value().inode;
  use_limited("/a");
  EXPECT_TRUE(call(bus::CreateSnapshot{"/a/d", "/a/copy"}));
  ASSERT_TRUE(call(bus::CreateSnapshot{"/a", "mirror:own"}));
  EXPECT_TRUE(call(bus::LocateForRead{call(bus::Stat{"/.snapshots/mirror:own/d/f"}).value().inode}));
  EXPECT_EQ(call(bus::ListSnapshots{}).value().snapshots.size(), 1u);
  const InodeId own = call(bus::Stat{"/.snapshots/mirror:own/d/f"}).value().inode;
  EXPECT_TRUE(call(bus::MountLook{.inode = own, .wants = bus::MountLook::kGaps | bus::MountLook::kXattrs}));
  EXPECT_EQ(call(bus::MountLook{.inode = foreign}).error().code, Code::not_allowed);
  for (const bus::CreateSnapshot& ask : std::vector<bus::CreateSnapshot>{{"/other", "/a/stolen"},
                                                                         {"/a/d", "/other/d"},
                                                                         {"/other", "mirror:stolen"},
                                                                         {"/a", "weekly"},
                                                                         {"/.snapshots/daily", "/a/old"},
                                                                         {"/.snapshots/mirror:free", "/a/later"},
                                                                         {"/.snapshots/mirror:own", "mirror:twice"}})
    EXPECT_EQ(call(ask).error().code, Code::not_allowed) << ask.source << " " << ask.target;
  for (const std::string name : {"daily", "mirror:other"}) {
    EXPECT_EQ(call(bus::List{"/.snapshots/" + name}).error().code, Code::not_allowed);
    EXPECT_EQ(call(bus::RemoveSnapshot{name}).error().code, Code::not_allowed);
  }
  for (int i = 1; i < 16; ++i) ASSERT_TRUE(call(bus::CreateSnapshot{"/a/d", fmt::format("mirror:{}", i)}));
  EXPECT_EQ(call(bus::CreateSnapshot{"/a", "mirror:one more"}).error().code, Code::too_large);
  EXPECT_TRUE(call(bus::RemoveSnapshot{"mirror:own"}));
  EXPECT_EQ(call(bus::RemoveSnapshot{"mirror:own"}).error().code, Code::not_found);
}

TEST_F(KeysTest, AnInvitationIsGoodForOneKey) {
  begin();
  ASSERT_TRUE(invite(10, bus::kClient, "bob"));
  use(10);
  EXPECT_EQ(call(bus::JoinCluster{pair(11).key, bus::kChunkserver}).error().code, Code::refused) << "of no use there";
  const auto joined = join(10, 11);
  ASSERT_TRUE(joined) << joined.error().text();
  EXPECT_EQ(joined->name, "bob");
  EXPECT_EQ(joined->role, bus::kClient);
  EXPECT_TRUE(join(10, 11)) << "the first answer may have been lost";
  EXPECT_EQ(join(10, 12).error().code, Code::refused);
  use(11);
  EXPECT_TRUE(call(bus::CreateFile{"/f"}));
  EXPECT_EQ(call(bus::ListKeys{}).error().code, Code::not_allowed);
}

TEST_F(KeysTest, AnInvitationEndsWithItsTime) {
  begin();
  ASSERT_TRUE(invite(10, bus::kClient, "bob", 2000));
  world.clock.run_for(3s);
  EXPECT_EQ(ring.find(pair(10).key), nullptr);
  use(bus::kGuest);
  EXPECT_EQ(call(bus::JoinCluster{pair(11).key}).error().code, Code::not_allowed) << "not in the master's list";
}

// Otherwise a guest could take over an existing key's identity.
TEST_F(KeysTest, AGuestCannotHandInTheKeyOfAnother) {
  begin();
  ASSERT_TRUE(invite(10, bus::kReader, "eve"));
  EXPECT_EQ(join(10, 2).error().code, Code::already_exists);
  EXPECT_EQ(join(10, 1).error().code, Code::already_exists);
  EXPECT_EQ(ring.find(pair(2).key)->role, bus::kAdmin);
}

TEST_F(KeysTest, AKeyCannotBecomeThatOfAnotherRole) {
  begin();
  ASSERT_TRUE(invite(10, bus::kReader, "eve"));
  EXPECT_EQ(invite(11, bus::kAdmin, "eve").error().code, Code::already_exists);
  EXPECT_EQ(invite(12, bus::kGuest, "x").error().code, Code::invalid_argument);
  EXPECT_EQ(invite(12, bus::kClient, "a b").error().code, Code::invalid_argument);
  EXPECT_EQ(invite(12, bus::kClient, "x", 1).error().code, Code::invalid_argument);
}

TEST_F(KeysTest, RevokedKeysAreGoneAtOnceAndForGood) {
  begin();
  ASSERT_TRUE(invite(10, bus::kClient, "bob"));
  ASSERT_TRUE(join(10, 11));
  use(2);
  EXPECT_EQ(call(bus::RevokeKeys{"nobody"}).error().code, Code::not_found);
  EXPECT_EQ(call(bus::RevokeKeys{"admin"}).error().code, Code::refused) << "the last one";
  ASSERT_TRUE(call(bus::RevokeKeys{"bob"}));
  EXPECT_EQ(ring.find(pair(11).key), nullptr);
  kill_master(true);
  ASSERT_TRUE(start_master());
  ASSERT_TRUE(wait([&] { return ring.find(pair(2).key) != nullptr; }));
  EXPECT_EQ(ring.find(pair(11).key), nullptr);
}

TEST_F(KeysTest, TheOldKeyIsGoodForAWhileAfterTheNextOne) {
  begin();
  ASSERT_TRUE(invite(10, bus::kClient, "bob"));
  ASSERT_TRUE(join(10, 11));
  use(11);
  ASSERT_TRUE(call(bus::RenewKey{pair(12).key}));
  EXPECT_TRUE(call(bus::RenewKey{pair(12).key})) << "a repeat";
  EXPECT_EQ(call(bus::RenewKey{pair(2).key}).error().code, Code::already_exists);
  EXPECT_NE(ring.find(pair(11).key), nullptr);
  EXPECT_EQ(ring.find(pair(12).key)->name, "bob");
  world.clock.run_for(11min);
  EXPECT_EQ(ring.find(pair(11).key), nullptr);
  EXPECT_NE(ring.find(pair(12).key), nullptr);
}

// A stolen key must not be able to impersonate another server.
TEST_F(KeysTest, AServersKeyIsItsOwn) {
  begin();
  ASSERT_TRUE(invite(10, bus::kChunkserver, "pi1"));
  ASSERT_TRUE(join(10, 11));
  ASSERT_TRUE(invite(20, bus::kChunkserver, "pi2"));
  ASSERT_TRUE(join(20, 21));
  bus::RegisterServer ask;
  ask.server = bus::example_id<ServerId>(1);
  ask.session = bus::example_id<SessionId>(2);
  ask.control = ask.data = "sim://cs1";
  use(11);
  (void)call(bus::RegisterServer(ask));  // the address probe fails, but the key is bound by then
  EXPECT_EQ(ring.find(pair(11).key)->node, ask.server.text());
  use(21);
  const auto other = call(bus::RegisterServer(ask));
  EXPECT_EQ(other.error().code, Code::refused) << other.error().text();
  use(11);
  ask.server = bus::example_id<ServerId>(5);
  EXPECT_EQ(call(bus::RegisterServer(ask)).error().code, Code::refused);
}

TEST_F(KeysTest, TheLogAndEventsSayWhoDidIt) {
  begin();
  ASSERT_TRUE(invite(10, bus::kClient, "bob"));
  ASSERT_TRUE(join(10, 11));
  use(11);
  ASSERT_TRUE(call(bus::MakeDirectory{"/d"}, request(1)));
  bus::ReadEvents ask;
  ask.from = bus::ReadFrom::beginning;
  const auto read = call(std::move(ask));
  ASSERT_TRUE(read) << read.error().text();
  const auto events = bus::decode<bus::EventList>(read->payload);
  ASSERT_TRUE(events);
  const auto made = std::ranges::find(events->events, "/d", &bus::Event::path);
  ASSERT_NE(made, events->events.end());
  EXPECT_EQ(made->by, "bob");
}

TEST_F(KeysTest, AServerCannotTakeTheMastersAddress) {
  begin();
  ASSERT_TRUE(wait([&] { return ring.knows(kMasterAddress); }));
  ASSERT_TRUE(invite(10, bus::kChunkserver, "pi1"));
  ASSERT_TRUE(join(10, 11));
  bus::RegisterServer ask;
  ask.server = bus::example_id<ServerId>(1);
  ask.session = bus::example_id<SessionId>(2);
  ask.control = ask.data = kMasterAddress;
  use(11);
  EXPECT_EQ(call(bus::RegisterServer(ask)).error().code, Code::refused);
  EXPECT_EQ(ring.keys_at(kMasterAddress), std::vector{pair(1).key});
}

TEST_F(KeysTest, TheNextKeyOfANameEndsTheOneBefore) {
  begin();
  for (std::uint8_t number : {10, 20}) {
    ASSERT_TRUE(invite(number, bus::kClient, "bob"));
    ASSERT_TRUE(join(number, number + 1));
  }
  EXPECT_NE(ring.find(pair(11).key), nullptr);
  world.clock.run_for(12min);
  EXPECT_EQ(ring.find(pair(11).key), nullptr);
  EXPECT_NE(ring.find(pair(21).key), nullptr);
  use(2);
  EXPECT_EQ(call(bus::ListKeys{}).value().keys.size(), 3u);
}

TEST_F(KeysTest, ACandidateForTheGroupCanBeRevoked) {
  begin();
  ASSERT_TRUE(invite(10, bus::kMaster, "m2"));
  ASSERT_TRUE(join(10, 11));
  use(2);
  EXPECT_TRUE(call(bus::RevokeKeys{"m2"}));
  EXPECT_EQ(call(bus::RevokeKeys{pair(1).key.text()}).error().code, Code::refused) << "that of this master";
}

// A cluster without keys, whose master has generated a key pair in advance.
class KeysBeginTest : public KeysTest {
 protected:
  void SetUp() override {
    kill_master();
    settings.keys = &fresh;
    settings.keep_key = [this](ClusterId, std::vector<bus::KnownMaster> masters, bool) -> Result<> {
      kept = std::move(masters);
      return {};
    };
    settings.make_admin = [](ClusterId, const std::vector<bus::KnownMaster>&) -> Result<bus::AdminKey> {
      return bus::AdminKey{pair(2).key, "/admin.key"};
    };
    ASSERT_TRUE(start_master());
  }
  void use_fresh(std::uint8_t number) { client_bus->use_key(fresh.find(pair(number).key)); }

  bus::Keyring fresh{pair(1)};
  std::vector<bus::KnownMaster> kept;
};

TEST_F(KeysBeginTest, EverybodyIsLetInUntilKeysAreRequired) {
  EXPECT_EQ(call(bus::ListKeys{}).error().code, Code::refused) << "there are none";
  EXPECT_FALSE(fresh.used());
  const auto begun = call(bus::BeginKeys{}, request(7));
  ASSERT_TRUE(begun) << begun.error().text();
  EXPECT_TRUE(call(bus::BeginKeys{}, request(7))) << "the first answer may have been lost";
  EXPECT_EQ(begun->path, "/admin.key");
  EXPECT_TRUE(fresh.used() && fresh.open() && fresh.beside());
  ASSERT_TRUE(wait([&] { return !kept.empty(); }));
  EXPECT_EQ(kept.front().key, pair(1).key);
  EXPECT_EQ(call(bus::BeginKeys{}).error().code, Code::already_exists);
  EXPECT_TRUE(call(bus::MakeDirectory{"/d"}, request(1))) << "without a key";
  EXPECT_EQ(call(bus::RequireKeys{}).error().code, Code::not_allowed) << "whoever asks could be locked out";

  use_fresh(2);
  ASSERT_TRUE(call(bus::RequireKeys{}));
  EXPECT_TRUE(fresh.used() && !fresh.open() && !fresh.beside());
  kill_master(true);
  ASSERT_TRUE(start_master());
  ASSERT_TRUE(wait([&] { return fresh.find(pair(2).key) != nullptr; }));
  EXPECT_FALSE(fresh.open());
}

TEST_F(KeysBeginTest, TheMastersKeyIsNotForThoseWhoAreStillLetInWithoutOne) {
  ASSERT_TRUE(call(bus::MakeDirectory{"/d"}));
  EXPECT_TRUE(call(bus::BeginBackup{})) << "there are no keys yet";
  ASSERT_TRUE(call(bus::BeginKeys{}));
  EXPECT_EQ(call(bus::BeginBackup{}).error().code, Code::not_allowed);
  EXPECT_EQ(call(bus::ReadBackup{1}).error().code, Code::not_allowed);
  EXPECT_EQ(call(bus::DropOrphans{}).error().code, Code::not_allowed);
  use_fresh(2);
  const auto begun = call(bus::BeginBackup{});
  ASSERT_TRUE(begun) << begun.error().text();
  EXPECT_NE(call(bus::BeginBackup{begun->backup})->key, "");
}

// A member of a group applies the end of its log only when it hears from the others.
TEST_F(KeysBeginTest, AnOldStateOpensNothingThatTheFileHasClosed) {
  ASSERT_TRUE(call(bus::BeginKeys{}));
  EXPECT_TRUE(fresh.open());
  kill_master();
  bus::Keyring required(pair(1), {{kMasterAddress, pair(1).key}});
  settings.keys = &required;
  ASSERT_TRUE(start_master());
  world.clock.run_for(2s);
  EXPECT_FALSE(required.open());
  kill_master();
}

TEST_F(KeysBeginTest, ServersHandInTheirKeysWhileTheClusterChangesOver) {
  add_servers(1);
  const ServerId known = servers[0]->id;
  const auto hand_in = [&](std::uint8_t number, ServerId server) {
    client_bus->use_key(std::make_shared<const bus::Identity>(bus::Identity{{}, "", bus::kChunkserver, ""}));
    return call(bus::AdoptKey{pair(number).key, server.text()});
  };
  EXPECT_EQ(hand_in(11, known).error().code, Code::not_allowed) << "there are no keys yet";
  client_bus->use_key(nullptr);
  ASSERT_TRUE(call(bus::BeginKeys{}));
  use_fresh(2);
  EXPECT_EQ(call(bus::RequireKeys{}).error().code, Code::unavailable) << "a server would be shut out";
  EXPECT_EQ(hand_in(11, bus::example_id<ServerId>(77)).error().code, Code::not_found);
  EXPECT_EQ(hand_in(2, known).error().code, Code::already_exists) << "the admin's";
  ASSERT_TRUE(hand_in(11, known));
  EXPECT_EQ(fresh.find(pair(11).key)->node, known.text());
  EXPECT_TRUE(hand_in(11, known)) << "a repeat";
  use_fresh(2);
  ASSERT_TRUE(call(bus::RequireKeys{}));
  EXPECT_EQ(hand_in(12, known).error().code, Code::not_allowed);
}

TEST_F(KeysTest, AMasterWithoutItsKeyDoesNotStartOpen) {
  begin();
  kill_master();
  settings.keys = nullptr;
  const Result<> started = start_master();
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code, Code::not_allowed);
}

}  // namespace
}  // namespace gfs::master
