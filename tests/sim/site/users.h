// Users: the short-lived clients of the site. Like `gfs-cli put`, each is a new process that starts from a key file of
// any age, stores one file and exits. Some read an earlier file first.
//
// A user passes --master only if none of the masters that the client knows is serving. The availability checker and the
// file ledger judge the results.
//
// One thread.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/runtime/task_group.h"
#include "tests/sim/checkers/site/availability.h"
#include "tests/sim/checkers/site/file_ledger.h"
#include "tests/sim/keys/client_process.h"
#include "tests/sim/site/site.h"

namespace gfs::sim {

// The time within which a put must succeed. A first put with keys needs about 30 round trips and 10 syncs.
Duration put_bound(const Plan& plan);

struct Account {
  std::string name;
  std::string directory;
  bus::KeyFile file;       // in a cluster without keys, it has only the addresses that the user passes with --master
  bool remembers = false;  // the user has a state directory, which is simulated by updating `file`
  bool valid = true;       // false once a revocation has begun
};

// Starts a client on `host` that is given the addresses of `masters`. In a cluster without keys, `key` is ignored.
std::unique_ptr<ClientProcess> start_client(Site& site, const std::string& host, std::uint64_t seed,
                                            const bus::KeyFile& key, const std::vector<bus::Address>& masters,
                                            Duration deadline);
Task<Bytes> read_whole_file(client::Filesystem& filesystem, std::string path);

class Users {
 public:
  explicit Users(Site& site);

  void add(Account account) { accounts_.push_back(std::move(account)); }
  std::vector<Account*> valid_accounts();

  // Starts a client every second or two, until stop().
  void start();
  void stop() { stopping_ = true; }
  bool idle() const { return running_.empty(); }
  // Runs one more client, and returns the result of its put.
  Task<> put(Account& account);
  // Tells the checkers that puts may fail or be lost in this period, because a superseded master cannot know its state.
  void expect_split_brain(Instant until);

  FileLedger& ledger() { return ledger_; }
  const AvailabilityChecker& availability() const { return availability_; }

 private:
  struct Running {
    const Account* account = nullptr;
    std::vector<bus::Address> masters;
  };

  Task<> start_clients();
  Task<> watch();
  Task<> work(client::Filesystem& filesystem, std::string directory, std::uint64_t number);
  bool any_serves(const std::vector<bus::Address>& masters) const;
  void excuse_if_needed(std::uint64_t number);
  void report(std::uint64_t number, const std::string& violation);

  Site& site_;
  Random random_;
  AvailabilityChecker availability_;
  FileLedger ledger_;
  std::deque<Account> accounts_;
  std::map<std::uint64_t, Running> running_;  // by the number of the file
  std::uint64_t last_number_ = 0;
  Instant split_brain_until_{};
  bool stopping_ = false;
  TaskGroup tasks_;
};

}  // namespace gfs::sim
