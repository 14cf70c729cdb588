// Keyring: the key pair of this process, the authorized keys, and the key to expect at each address.
//
// All buses of a process share the keyring. On a server, the list comes from the master's state, and a key loses access
// as soon as it disappears from the list. Clients accept no connections, and use the list to authenticate servers.
//
// While a running cluster migrates to keys (see NodeBus), each node has two sets of ports. The regular ports still
// accept connections without a key. The side ports, whose numbers are higher by five, accept authenticated connections.
//
// lets_in() is thread-safe. Call all other methods on the loop's thread. The keyring must outlive the buses.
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
  // An authorized key.
  struct Known {
    Identity identity;
    std::vector<Address> addresses;  // the control addresses of its node; empty for a user's key
  };

  // `masters` are trusted until a key list arrives. If there are none, the cluster may have no keys, and `own` is
  // unused until it has. `beside` means that the process was stopped during a migration, which may have ended since.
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
  // beside() is true while the cluster migrates to keys, so that the side ports are in use. open() is true if the
  // regular ports still accept connections without a key.
  bool beside() const { return migrating_; }
  bool open() const { return keys_optional_; }

  // Replaces the authorized keys. With `open`, connections without a key are accepted as well.
  void set(std::vector<Known> all, bool open = false);
  // The same for a list with a version. Returns false, and changes nothing, if this process
  // already has a newer list. A list that is only older than the key file does not change which masters are trusted.
  bool update(std::vector<Known> all, bool open, std::uint64_t version);
  // Trusts these masters, too, until there is a list that is at least as new. The caller has checked the chain.
  void trust(const Endorsement& endorsement);
  // Accepts this key as a guest, whatever the lists say. Call it only when the cluster has keys.
  void admit_guest(const PublicKey& key);
  // Observers are called after set() and learn(). `revoked` is true if a key was removed.
  using ObserverId = std::uint64_t;
  ObserverId on_change(std::function<void(bool revoked)> observer);
  void forget(ObserverId observer) { observers_.erase(observer); }

  // Whether the key may connect. `listens` selects the stricter check for the event port, which publishes events about
  // all files and has no requests that could be authorized individually.
  bool lets_in(const PublicKey& key, bool listens) const;
  // Increases whenever the table of keys is rebuilt, which invalidates cached results of find().
  std::uint64_t generation() const { return generation_; }
  // Returns null if the key is not authorized.
  std::shared_ptr<const Identity> find(const PublicKey& key) const;
  // Returns the keys of the server or master with this id.
  std::vector<PublicKey> keys_of(std::string_view node) const;
  // Returns the Diffie-Hellman secret that this process shares with the owner of `key`.
  const Secret& shared_with(const PublicKey& key);

  // Returns the addresses of the masters.
  std::vector<Address> masters() const;
  // Whether this process has received the key list of its cluster, and the address does not belong to a master.
  bool is_other_node(const Address& address) const;
  // The masters of the last list, for a key file.
  std::vector<KnownMaster> known_masters() const;
  // The addresses and keys of the chunkservers in the last list.
  std::vector<KnownMaster> known_servers() const;
  // The same from an earlier process. These keys are not trusted: they only allow a handshake to begin early.
  void recall_servers(std::vector<KnownMaster> servers) { recalled_ = std::move(servers); }
  const std::vector<KnownMaster>& recalled_servers() const { return recalled_; }
  std::vector<PublicKey> master_keys() const;
  // A master may answer at this address, although no list names it.
  void expect_master(const Address& address);
  // Returns the keys to try at an address, with the most likely key last. For an unknown address these are the keys of
  // the masters and shadows, because they may be reachable under unlisted host names.
  std::vector<PublicKey> keys_at(const Address& address) const;
  bool knows(const Address& address) const { return !listed_at(address).empty(); }
  // Records that a handshake with this key succeeded at the address, which may be an unlisted alias of the node.
  void learn(const Address& address, const PublicKey& key);
  // Whether to try the side port first, because the last authenticated connection used a side port.
  bool answers_beside() const { return prefer_side_port_; }
  void learn_beside(bool beside);

  // How the process learns keys that it lacks.
  struct Source {
    std::function<bool()> refresh;                 // fetches the list again. False: it cannot, or has just done so
    std::function<void(const Address&)> stranger;  // none of the expected keys answers there
    std::function<bool(const Address&)> busy;      // the key of this address is being looked up
  };
  void set_source(Source source) { source_ = std::move(source); }
  bool refresh() const { return source_.refresh && source_.refresh(); }
  // Whether a bus should delay connecting, because the key of this address is being fetched.
  bool waits_for(const Address& address) const;
  void note_stranger(const Address& address) const;

 private:
  struct Table {
    std::map<PublicKey, std::shared_ptr<const Identity>> keys;
    std::multimap<Address, PublicKey> by_address;  // by control address, which several nodes may have used over time
    std::multimap<std::string, PublicKey, std::less<>> by_node;  // by node
  };
  std::shared_ptr<const Table> table() const;
  // Returns the keys that are listed or learned for the address. The most recently successful key comes last.
  std::vector<PublicKey> listed_at(const Address& address) const;
  std::vector<KnownMaster> listed_with(Role role) const;
  void notify_observers(bool revoked);
  // Builds the table from listed_, endorsed_ and guest_.
  void rebuild();

  const KeyPair own_;
  ClusterId cluster_;
  std::uint64_t version_ = 0, listed_version_ = 0;  // listed_version_ belongs to the last complete list
  std::vector<Known> listed_;
  std::vector<KnownMaster> recalled_;
  Endorsement endorsed_;
  PublicKey guest_;
  std::set<Address> expected_;
  mutable std::mutex mutex_;  // guards table_
  std::shared_ptr<const Table> table_;
  std::uint64_t generation_ = 0;
  bool migrating_ = false, keys_optional_ = false, prefer_side_port_ = false;
  std::map<Address, PublicKey> learned_;
  std::map<PublicKey, Secret> shared_;
  std::map<ObserverId, std::function<void(bool)>> observers_;
  ObserverId last_observer_ = 0;
  Source source_;
};

// Converts a master's key list to keyring entries.
std::vector<Keyring::Known> known_keys(const std::vector<KeyInfo>& keys);

// Returns the control addresses that `address` may belong to. For example, "tcp://pi1:7503" may belong to port 7500,
// and "ipc://a.data" to "ipc://a".
std::vector<Address> controls_of(const Address& address);

// Returns the side port of an address: "tcp://pi1:7505" for port 7500, and "ipc://a.keys" for "ipc://a".
Address beside(const Address& address);

}  // namespace gfs::bus
