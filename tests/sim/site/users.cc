#include "tests/sim/site/users.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "tests/sim/cluster/hardware.h"

namespace gfs::sim {

namespace {

constexpr std::size_t kRunningMax = 16;
constexpr Duration kBetweenClients = 2s;
constexpr Duration kWatchEvery = 100ms;  // shorter than any outage

}  // namespace

Duration put_bound(const Plan& plan) { return allow_for(plan, 30s, 100); }

std::unique_ptr<ClientProcess> start_client(Site& site, const std::string& host, std::uint64_t seed,
                                            const bus::KeyFile& key, const std::vector<bus::Address>& masters,
                                            Duration deadline) {
  client::Settings settings;
  settings.master = fmt::format("{}", fmt::join(masters, ","));
  settings.deadline = deadline;
  return std::make_unique<ClientProcess>(site.world(), site.network(), host, seed, std::move(settings),
                                         site.plan().keys ? ClientKey(key) : std::nullopt);
}

Task<Bytes> read_whole_file(client::Filesystem& filesystem, std::string path) {
  std::shared_ptr<client::File> file = co_await filesystem.open(std::move(path), client::Filesystem::Open::read);
  co_return co_await file->read(0, file->size());
}

Users::Users(Site& site) : site_(site), random_(site.plan().seed + 0x05e25), availability_(put_bound(site.plan())) {
  tasks_.spawn(watch());
}

std::vector<Account*> Users::valid_accounts() {
  std::vector<Account*> all;
  for (Account& account : accounts_) {
    if (account.valid) all.push_back(&account);
  }
  return all;
}

void Users::start() { tasks_.spawn(start_clients()); }

Task<> Users::start_clients() {
  while (!stopping_) {
    if (running_.size() < kRunningMax) tasks_.spawn(put(*random_.pick(valid_accounts())));
    co_await site_.world().sleep(random_.jitter(allow_for(site_.plan(), kBetweenClients, 4)));
  }
}

Task<> Users::watch() {
  while (true) {
    co_await site_.world().sleep(kWatchEvery);
    availability_.disturbed(site_.disturbed_at());
    for (const auto& [number, running] : running_) {
      excuse_if_needed(number);
      report(number, availability_.check_running(number, site_.now()));
    }
  }
}

Task<> Users::put(Account& account) {
  const std::uint64_t number = ++last_number_;
  std::vector<bus::Address> masters = addresses_in(account.file);
  if (!any_serves(masters)) masters = addresses_of(site_.members(bus::kMaster));
  if (masters.empty()) co_await fail(Code::unreachable, "the site has no master");
  running_[number] = {&account, masters};
  availability_.begin(number, site_.now());
  excuse_if_needed(number);
  // The timeout is longer than the bound, because the bound starts again at each disturbance.
  const auto client =
      start_client(site_, kUserHost, random_.next(), account.file, masters, 3 * put_bound(site_.plan()));
  Result<> result = co_await client->run(work(client->filesystem, account.directory, number)).outcome();
  const bus::Keyring* keys = client->keys.get();
  if (keys != nullptr && account.remembers && keys->version() >= account.file.version &&
      !keys->known_masters().empty()) {
    account.file.masters = keys->known_masters();
    account.file.version = keys->version();
  }
  if (!result) site_.note(fmt::format("put {} of {}: {}", number, account.name, result.error().text()));
  excuse_if_needed(number);
  report(number, availability_.end(number, site_.now(), result));
  running_.erase(number);
  co_await std::move(result);
}

Task<> Users::work(client::Filesystem& filesystem, std::string directory, std::uint64_t number) {
  if (!ledger_.entries().empty() && random_.chance(0.3)) {
    // A recent file shows best whether the answer is out of date.
    const std::vector<FileLedger::Entry>& entries = ledger_.entries();
    const FileLedger::Entry entry =
        entries[entries.size() - 1 - random_.below(std::min<std::size_t>(entries.size(), 8))];
    if (entry.path.starts_with(directory + "/") && ledger_.must_exist(entry) && site_.now() > split_brain_until_) {
      const Result<Bytes> read = co_await read_whole_file(filesystem, entry.path).outcome();
      const std::string wrong = ledger_.check(entry, read);
      const bool answered = read || read.error().code == Code::not_found;
      if (answered && !wrong.empty() && site_.now() > split_brain_until_) site_.found("durability", wrong);
    }
  }
  const std::string path = fmt::format("{}/f{}", directory, number);
  std::shared_ptr<client::File> file = co_await filesystem.begin_file(path);
  co_await file->append(file_content(number));
  (void)co_await filesystem.finish_file(std::move(file), path, {});
  ledger_.add({path, number, site_.now()});
}

void Users::expect_split_brain(Instant until) {
  split_brain_until_ = until;
  ledger_.allow_loss(site_.now(), until);
}

bool Users::any_serves(const std::vector<bus::Address>& masters) const {
  return std::ranges::any_of(site_.members(bus::kMaster), [&masters](const Daemon* master) {
    return master->serves() && std::ranges::count(masters, master->address()) > 0;
  });
}

void Users::excuse_if_needed(std::uint64_t number) {
  const Running& running = running_.at(number);
  if (!site_.has_quorum() || !running.account->valid || !any_serves(running.masters) ||
      site_.now() <= split_brain_until_)
    availability_.excuse(number);
}

void Users::report(std::uint64_t number, const std::string& violation) {
  if (violation.empty()) return;
  const Running& running = running_.at(number);
  site_.found("availability", fmt::format("put {} of {}, with the masters {}, {}", number, running.account->name,
                                          fmt::join(running.masters, ","), violation));
}

}  // namespace gfs::sim
