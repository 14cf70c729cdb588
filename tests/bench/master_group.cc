#include "tests/bench/master_group.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <thread>

#include "base/check.h"
#include "bus/security/token.h"
#include "client_cli/client/blocking.h"
#include "tests/bench/processes.h"

namespace gfs::bench {

namespace {

template <class Condition>
void wait_until(const char* what, Condition condition) {
  for (int attempts = 0; !condition(); ++attempts) {
    CHECK(attempts < 300, what);
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

}  // namespace

MasterGroup::MasterGroup(Options options, unsigned masters) : options_(std::move(options)) {
  std::string pattern = options_.directory + "/gfs-masters-XXXXXX";
  CHECK(mkdtemp(pattern.data()) != nullptr, "a temporary directory can be made");
  root_ = pattern;
  const unsigned port = free_ports(10 * masters);
  processes_.resize(masters);
  for (unsigned i = 0; i < masters; ++i) addresses_.push_back("tcp://127.0.0.1:" + std::to_string(port + 10 * i));
  if (options_.keys) {
    setenv("XDG_STATE_HOME", (root_ + "/state").c_str(), 1);
    start(0, {"--format", "--keys"});
    wait_until("the first master writes an admin key", [this] { return std::filesystem::exists(admin_key()); });
  } else {
    start(0, {"--format"});
  }
  for (std::size_t i = 0; i < masters; ++i) {
    if (i > 0) start(i, {"--join", options_.keys ? invite(i) : addresses_[0]});
    wait_for_voters(i + 1);
  }
}

MasterGroup::~MasterGroup() {
  for (std::size_t i = 0; i < processes_.size(); ++i) {
    if (processes_[i] == 0) continue;
    signal(i, SIGKILL);
    wait(i);
  }
  std::error_code ignored;
  std::filesystem::remove_all(root_, ignored);
}

client::Settings MasterGroup::client_settings() const {
  client::Settings settings;
  for (const std::string& one : addresses_) settings.master += (settings.master.empty() ? "" : ",") + one;
  if (options_.keys) {
    const Result<std::string> used = client::use_key(settings, admin_key());
    CHECK(used, "the admin key can be read");
  }
  return settings;
}

std::size_t MasterGroup::number_of(const std::string& address) const {
  const auto found = std::ranges::find(addresses_, address);
  CHECK(found != addresses_.end(), "the leader is one of this group");
  return static_cast<std::size_t>(found - addresses_.begin());
}

void MasterGroup::signal(std::size_t master, int signal) const { kill(processes_[master], signal); }

void MasterGroup::wait(std::size_t master) {
  waitpid(processes_[master], nullptr, 0);
  processes_[master] = 0;
}

void MasterGroup::start(std::size_t master, std::vector<std::string> more) {
  std::vector<std::string> arguments{"gfs-master", "--data", directory_of(master), "--listen", addresses_[master]};
  arguments.insert(arguments.end(), more.begin(), more.end());
  processes_[master] = start_daemon(options_.binaries, std::move(arguments), directory_of(master) + ".log");
}

double MasterGroup::cpu() const {
  double sum = 0;
  for (pid_t one : processes_) sum += one == 0 ? 0 : cpu_seconds(one);
  return sum;
}

std::size_t MasterGroup::elections_won() const {
  std::size_t count = 0;
  for (std::size_t master = 0; master < addresses_.size(); ++master) {
    std::ifstream log(directory_of(master) + ".log");
    for (std::string line; std::getline(log, line);) count += line.contains("event=leadership_won");
  }
  return count;
}

std::string MasterGroup::directory_of(std::size_t master) const { return root_ + "/master-" + std::to_string(master); }

std::string MasterGroup::invite(std::size_t master) const {
  const std::string output = directory_of(master) + ".token";
  std::vector<std::string> command{"gfs-cli", "--key", admin_key(), "key", "invite", "--role", "master"};
  command.insert(command.end(), {"--name", "master-" + std::to_string(master)});
  waitpid(start_daemon(options_.binaries, std::move(command), output), nullptr, 0);
  std::ifstream words(output);
  std::string word;
  while (words >> word && !bus::Token::looks_like_one(word)) {
  }
  CHECK(bus::Token::looks_like_one(word), "gfs-cli prints a token");
  return word;
}

void MasterGroup::wait_for_voters(std::size_t count) const {
  client::Blocking client(client_settings());
  wait_until("a master joins within half a minute", [&] {
    auto listed = client.run<bus::ListMasters::Reply>([](client::Filesystem& fs) { return fs.masters(); });
    const auto votes = [](const auto& one) { return one.role != "learner"; };
    return listed && std::ranges::count_if(listed->masters, votes) == static_cast<std::ptrdiff_t>(count);
  });
}

}  // namespace gfs::bench
