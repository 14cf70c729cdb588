// The keys of a cluster: who is let in, and how others get in. docs/operations/security.md explains them to people.
//
// A guest holds the secret of a token: it may ask for a key of its own, once.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "bus/messages/types.h"
#include "bus/security/key.h"

namespace gfs::bus {

inline bool unpack(Unpacker& in, PublicKey& key) {
  std::string_view bytes;
  if (!in.binary(bytes) || bytes.size() != PublicKey::kSize) return false;
  std::copy(bytes.begin(), bytes.end(), reinterpret_cast<char*>(key.bytes.data()));
  return true;
}

struct KeyInfo {
  PublicKey key;
  std::string name;                     // of the machine or person: letters, digits and . _ -, at most 64
  Roles role = 0;                       // one of them
  Roles grants = 0;                     // of a guest: the role of the key that it may get
  std::int64_t until_ms = 0;            // by the master's time; 0: for good
  std::string node;                     // the server or master that uses it: its id. Empty: none has yet
  std::vector<Address> addresses = {};  // where that one is reached: control
  std::string path = {};  // of a client, reader or guest: only what is in this directory; empty: everything
  GFS_FIELDS(key, name, role, grants, until_ms, node, addresses, path);
  bool operator==(const KeyInfo&) const = default;
};

// Where a master answers, with which key.
struct MasterKey {
  Address address;
  PublicKey key;
  GFS_FIELDS(address, key);
};

// Lets in whoever holds the other half of `key`, for one question: JoinCluster.
//   invalid_argument: the role, the name or the time · already_exists: another role has that name
struct InviteKey {
  static constexpr std::string_view kind = "key.invite";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    ClusterId cluster;
    std::vector<MasterKey> masters;
    std::string path = {};  // as asked; an older master does not know it, and the key would be good for everything
    GFS_FIELDS(cluster, masters, path);
  };
  PublicKey key;
  std::string name;
  Roles role = 0;
  std::uint64_t for_ms = 0;  // how long the invitation is good
  std::string path = {};     // as in KeyInfo
  GFS_FIELDS(key, name, role, for_ms, path);
};

// A guest hands in the public half of its own key, and is a member from then on. A repeat gets the same answer.
//   refused: the invitation was used by another key, or is for a role that the sender cannot use
struct JoinCluster {
  static constexpr std::string_view kind = "key.join";
  static constexpr Roles senders = kGuest | kMetrics;
  Places places() const { return Places::none(); }
  struct Reply {
    std::string name;
    Roles role = 0;
    std::vector<MasterKey> masters;
    bool open = false;          // as in WatchKeys
    std::string path = {};      // as in KeyInfo
    std::uint64_t version = 0;  // of the key list that `masters` is from
    GFS_FIELDS(name, role, masters, open, path, version);
  };
  PublicKey key;
  Roles fits = 0;  // the roles that are of use to the sender; 0: any
  GFS_FIELDS(key, fits);
};

struct ListKeys : Done {
  static constexpr std::string_view kind = "key.list";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::vector<KeyInfo> keys;
    std::int64_t now_ms = 0;  // the master's time
    GFS_FIELDS(keys, now_ms);
  };
};

// Ends keys: the one with that public half, or all of that name. Their connections are served no more.
//   not_found · refused: no admin would be left
struct RevokeKeys {
  static constexpr std::string_view kind = "key.revoke";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::uint32_t revoked = 0;
    GFS_FIELDS(revoked);
  };
  std::string name;
  GFS_FIELDS(name);
};

// The sender's next key. Its present one is good for ten more minutes.
struct RenewKey {
  static constexpr std::string_view kind = "key.renew";
  static constexpr Roles senders = kEverybody;
  Places places() const { return Places::none(); }
  using Reply = Done;
  PublicKey key;
  GFS_FIELDS(key);
};

// Any master answers. People get the keys of servers and masters, which they need to reach them; servers get all.
struct WatchKeys {
  static constexpr std::string_view kind = "key.watch";
  static constexpr Roles senders = kEverybody;
  Places places() const { return Places::none(); }
  struct Reply {
    std::uint64_t revision = 0;
    std::vector<KeyInfo> keys;  // none if `revision` is the one that the sender knows
    // The cluster is changing over: others are let in, too, and keys five ports beside them.
    bool open = false;
    std::uint64_t version = 0;  // orders the lists (bus/security/endorsement.h); 0: the master runs 0.1.0
    GFS_FIELDS(revision, keys, open, version);
  };
  std::uint64_t revision = 0;  // that the sender knows; 0: none
  std::uint32_t wait_ms = 0;   // answers before that time is over only if something has changed; at most 20 s
  GFS_FIELDS(revision, wait_ms);
};

// Gives a cluster its first keys, while it runs: this master's, and one for an admin. Servers and the other masters get
// theirs by themselves, and everybody is let in as before until RequireKeys.
//   already_exists: the cluster has keys
struct BeginKeys : Done {
  static constexpr std::string_view kind = "key.init";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::string path;  // of the admin's key, on the machine of this master, ...
    Address master;    // ... which is reached here
    GFS_FIELDS(path, master);
  };
};

// From now on only the owners of keys are let in. The sender has an admin's key.
//   refused: the cluster has no keys · unavailable: a master, or a server that is up, has no key yet
struct RequireKeys : Done {
  static constexpr std::string_view kind = "key.require";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::vector<ServerId> without;  // servers that are not up, and need an invitation when they return
    GFS_FIELDS(without);
  };
};

// While a cluster changes over, a server or master says which key is its own.
//   not_allowed: the cluster has keys, and lets in nobody else · not_found: there is no such server or master
struct AdoptKey {
  static constexpr std::string_view kind = "key.adopt";
  static constexpr Roles senders = kChunkserver | kMaster;
  using Reply = Done;
  PublicKey key;
  std::string node;    // the sender's id
  bool admin = false;  // instead: a master that was started with --new-admin registers the key that it created
  GFS_FIELDS(key, node, admin);
};

// Asks a node for its key and for the endorsements of the masters (bus/security/introductions.h). Masters serve it at
// control + 1, and chunkservers at their control port. Everything in it is public and signed.
struct Introduce {
  static constexpr std::string_view kind = "key.introduce";
  static constexpr Roles senders = kEverybody | kGuest;
  struct Reply {
    std::string node;  // an endorsement without masters: the node's key, and the newest version that it has seen
    std::vector<std::string> endorsements;
    GFS_FIELDS(node, endorsements);
  };
  std::vector<std::string> endorsements;  // from a master, for a node that does not know it yet
  GFS_FIELDS(endorsements);
};

}  // namespace gfs::bus

namespace msgpack {
MSGPACK_API_VERSION_NAMESPACE(MSGPACK_DEFAULT_API_NS) {
  namespace adaptor {

  template <>
  struct pack<gfs::bus::PublicKey> {
    template <class Stream>
    packer<Stream>& operator()(packer<Stream>& o, const gfs::bus::PublicKey& v) const {
      o.pack_bin(gfs::bus::PublicKey::kSize);
      return o.pack_bin_body(reinterpret_cast<const char*>(v.bytes.data()), gfs::bus::PublicKey::kSize);
    }
  };

  }  // namespace adaptor
}
}  // namespace msgpack
