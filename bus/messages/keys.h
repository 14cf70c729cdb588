// Messages that manage the keys of a cluster. docs/operations/security.md describes their use.
//
// A guest is the holder of a token. It may register one key of its own.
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
  Roles role = 0;                       // exactly one role
  Roles grants = 0;                     // for a guest: the role of the key that it may register
  std::int64_t until_ms = 0;            // the expiry time on the master's clock; 0: never
  std::string node;                     // the id of the server or master that uses the key; empty: none yet
  std::vector<Address> addresses = {};  // the control addresses of that node
  std::string path = {};                // the directory to which a client, reader or guest is limited; empty: no limit
  GFS_FIELDS(key, name, role, grants, until_ms, node, addresses, path);
  bool operator==(const KeyInfo&) const = default;
};

// The address and public key of a master.
struct MasterKey {
  Address address;
  PublicKey key;
  GFS_FIELDS(address, key);
};

// Creates an invitation: authorizes `key` to send JoinCluster, and nothing else.
//   invalid_argument: the role, the name or the time · already_exists: another role has that name
struct InviteKey {
  static constexpr std::string_view kind = "key.invite";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    ClusterId cluster;
    std::vector<MasterKey> masters;
    std::string path = {};  // the directory to which the key is limited, as in the request
    GFS_FIELDS(cluster, masters, path);
  };
  PublicKey key;
  std::string name;
  Roles role = 0;
  std::uint64_t for_ms = 0;  // how long the invitation is valid
  std::string path = {};     // as in KeyInfo
  GFS_FIELDS(key, name, role, for_ms, path);
};

// A guest registers its own public key, which is authorized from then on. A retry gets the same reply.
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
  Roles fits = 0;  // the roles that the sender accepts; 0: any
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

// Revokes the key with this public key, or all keys with this name. Their connections are no longer served.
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

// Registers a new key for the sender. Its current key stays valid for ten more minutes.
struct RenewKey {
  static constexpr std::string_view kind = "key.renew";
  static constexpr Roles senders = kEverybody;
  Places places() const { return Places::none(); }
  using Reply = Done;
  PublicKey key;
  GFS_FIELDS(key);
};

// Fetches the key list from any master. Servers get all keys. Clients get only the keys of servers and masters.
struct WatchKeys {
  static constexpr std::string_view kind = "key.watch";
  static constexpr Roles senders = kEverybody;
  Places places() const { return Places::none(); }
  struct Reply {
    std::uint64_t revision = 0;
    std::vector<KeyInfo> keys;  // none if `revision` is the one that the sender knows
    // The cluster is migrating to keys: the regular ports need no key, and the side ports (+ 5) accept keys.
    bool open = false;
    std::uint64_t version = 0;  // orders the lists (bus/security/endorsement.h)
    GFS_FIELDS(revision, keys, open, version);
  };
  std::uint64_t revision = 0;  // the revision that the sender has; 0: none
  std::uint32_t wait_ms = 0;   // long poll: how long to wait for a change; at most 20 s
  GFS_FIELDS(revision, wait_ms);
};

// Enables keys on a running cluster, starting with keys for this master and an admin. Servers and other masters
// register their keys automatically. Connections without a key are accepted until RequireKeys.
//   already_exists: the cluster has keys
struct BeginKeys : Done {
  static constexpr std::string_view kind = "key.init";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::string path;  // the admin's key file, on the machine of `master`
    Address master;    // the master that wrote the file
    GFS_FIELDS(path, master);
  };
};

// Rejects connections without a key from now on. The sender must have an admin key.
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

// A server or master registers its own key while the cluster migrates to keys.
//   not_allowed: the cluster already requires keys · not_found: there is no such server or master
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
