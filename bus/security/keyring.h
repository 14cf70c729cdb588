// Keyring: the keys that a process knows: its own pair, who is let in, and at which address which key answers.
//
// All buses of the process use it. On a server the list comes from the master's state, and the latest one counts: a key
// that has gone from it gets no answer any more. People's programs let nobody in, and ask for the servers' keys.
//
// A cluster that begins to use keys while it runs (NodeBus) has two kinds of ports for a time: those where everybody is
// let in, as before, and beside them, five further on, those for the owners of keys.
//
// lets_in() may be called on any thread; the rest on the loop's. Outlives the buses.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "bus/security/endorsement.h"
#include "bus/security/identity.h"
#include "bus/security/key_file.h"

namespace gfs::bus {

struct KeyInfo;  // bus/messages/keys.h

class Keyring {
 public:
  // A key that is let in.
  struct Known {
    Identity identity;
    std::vector<Address> addresses;  // control addresses where it answers; none for people
  };

  // `masters`: until there is a list; none: the cluster may have no keys, and `own` waits until it has. `beside`: this
  // process was stopped while the cluster changed over, and hears later how things are.
  explicit Keyring(KeyPair own, std::vector<KnownMaster> masters = {}, bool beside = false);
  explicit Keyring(const KeyFile& file);

  const KeyPair& own() const { return own_; }
  // Nil: the keyring was not made from a key file, and cannot check endorsements.
  ClusterId cluster() const { return cluster_; }
  void set_cluster(ClusterId cluster) { cluster_ = cluster; }
  // The newest version of the key list that this process, or its key file, has seen.
  std::uint64_t version() const { return version_; }

  // Whether the cluster has keys.
  bool used() const { return !table_->keys.empty(); }
  // Whether it is changing over: keys are taken beside the other ports, where, if `open`, everybody is let in.
  bool beside() const { return beside_; }
  bool open() const { return open_; }

  // Who may connect from now on, and whether others may, too.
  void set(std::vector<Known> all, bool open = false);
  // The same for a list with a version (0: from a master of 0.1.0). Returns false, and changes nothing, if this process
  // already has a newer list. A list that is only older than the key file does not change which masters are trusted.
  bool update(std::vector<Known> all, bool open, std::uint64_t version);
  // Trusts these masters, too, until there is a list that is at least as new. The caller has checked the chain.
  void trust(const Endorsement& endorsement);
  // Accepts this key as a guest, whatever the lists say. Call it only when the cluster has keys.
  void admit_guest(const PublicKey& key);
  // Called after set() and learn(). `revoked`: a key has gone.
  using ObserverId = std::uint64_t;
  ObserverId on_change(std::function<void(bool revoked)> observer);
  void forget(ObserverId observer) { observers_.erase(observer); }

  // `listens`: to the events alone, where no message of its says who it is. They are about all files.
  bool lets_in(const PublicKey& key, bool listens) const;
  // Changes with each set(): what find() said before may be different now.
  std::uint64_t generation() const { return generation_; }
  // Null: it is not let in (any more).
  std::shared_ptr<const Identity> find(const PublicKey& key) const;
  // Those of a server or master, by its id.
  std::vector<PublicKey> keys_of(std::string_view node) const;
  // Only this process and the owner of that key know it.
  const Secret& shared_with(const PublicKey& key);

  // Where masters answer.
  std::vector<Address> masters() const;
  // Whether this process has received the key list of its cluster, and the address does not belong to a master.
  bool is_other_node(const Address& address) const;
  // The masters of the last list, for a key file.
  std::vector<KnownMaster> known_masters() const;
  std::vector<PublicKey> master_keys() const;
  // A master may answer at this address, although no list names it.
  void expect_master(const Address& address);
  // The keys that may answer at an address, the likeliest one last: those that are known to, or those of all masters and
  // shadows, which may have names that nobody has listed.
  std::vector<PublicKey> keys_at(const Address& address) const;
  bool knows(const Address& address) const { return !listed_at(address).empty(); }
  // This key has answered there: perhaps a name of its own that nobody had listed.
  void learn(const Address& address, const PublicKey& key);
  // Where keys were taken last, and are tried first.
  bool answers_beside() const { return answers_beside_; }
  void learn_beside(bool beside);

  // How the process learns keys that it lacks.
  struct Source {
    std::function<bool()> refresh;                 // fetches the list again. False: it cannot, or has just done so
    std::function<void(const Address&)> stranger;  // none of the expected keys answers there
    std::function<bool(const Address&)> busy;      // the key of this address is being looked up
  };
  void set_source(Source source) { source_ = std::move(source); }
  void on_missing(std::function<bool()> refresh) { source_.refresh = std::move(refresh); }
  bool refresh() const { return source_.refresh && source_.refresh(); }
  // For buses: whether a dial should wait, as the key of this address is being fetched.
  bool waits_for(const Address& address) const;
  void note_stranger(const Address& address) const;

 private:
  struct Table {
    std::map<PublicKey, std::shared_ptr<const Identity>> keys;
    std::multimap<Address, PublicKey> at;  // control addresses; one may have been that of several nodes
    std::multimap<std::string, PublicKey, std::less<>> of;  // by node
  };
  std::shared_ptr<const Table> table() const;
  // Those that are listed, and the one that answered last comes last.
  std::vector<PublicKey> listed_at(const Address& address) const;
  void tell(bool revoked);
  // Makes the table from listed_, endorsed_ and guest_.
  void rebuild();

  const KeyPair own_;
  ClusterId cluster_;
  std::uint64_t version_ = 0, listed_version_ = 0;  // the latter: of the last complete list
  std::vector<Known> listed_;
  Endorsement endorsed_;
  PublicKey guest_;
  std::set<Address> expected_;
  mutable std::mutex mutex_;  // of table_
  std::shared_ptr<const Table> table_;
  std::uint64_t generation_ = 0;
  bool beside_ = false, open_ = false, answers_beside_ = false;
  std::map<Address, PublicKey> learned_;
  std::map<PublicKey, Secret> shared_;
  std::map<ObserverId, std::function<void(bool)>> observers_;
  ObserverId last_observer_ = 0;
  Source source_;
};

// Each one as a key that is accepted.
std::vector<Keyring::Known> known_keys(const std::vector<KeyInfo>& keys);

// The control addresses that this one may belong to: "tcp://pi1:7503" to that with port 7500, "ipc://a.data" to "ipc://a".
std::vector<Address> controls_of(const Address& address);

// Where keys are taken beside this address: "tcp://pi1:7505" for that with port 7500, "ipc://a.keys" for "ipc://a".
Address beside(const Address& address);

}  // namespace gfs::bus
