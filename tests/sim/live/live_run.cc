#include "tests/sim/live/live_run.h"

#include <algorithm>
#include <deque>

#include "base/mutant.h"
#include "bus/codec/codec.h"
#include "bus/envelope.h"
#include "bus/messages/cluster/chunk_growth.h"
#include "bus/messages/cluster/written_chunks.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/group_operator.h"
#include "tests/sim/cluster/hardware.h"
#include "tests/sim/keys/invitations.h"
#include "tests/sim/live/listener.h"

namespace gfs::sim {

namespace live {
namespace {

constexpr int kGrowingFiles = 6;

class Simulation {
 public:
  explicit Simulation(const Plan& plan) : plan_(plan) {
    network_.set_faults(healthy_network(plan_));
    network_.set_default_speeds(plan_.capacity.link, plan_.capacity.cpu);
    network_.set_message_faults(std::bind_front(&Simulation::odds_of, this));
  }

  RunResult run() {
    int rounds = 0;
    const bool ready = start_cluster() && perform("the preparation", prepare());
    for (const Instant end = world_.now() + plan_.faulty;
         ready && result_.violations.empty() && (rounds < 5 || world_.now() < end); ++rounds)
      play_round();
    for (const std::string& what : cluster_.broken()) result_.violations.push_back("recovery: " + what);
    std::size_t events = 0;
    for (const Listener& listener : listeners_) events += listener.live_events();
    result_.counts = fmt::format("live: {} rounds, {} live events", rounds, events);
    result_.trace = (network_.trace_hash() * 1099511628211ull) ^ world_.steps();
    result_.virtual_seconds = to_seconds(world_.now().time_since_epoch());
    return result_;
  }

 private:
  bus::SimNetwork::Odds odds_of(const std::string& from, const std::string& to, const bus::Frames& frames) {
    const Result<bus::Envelope> header = bus::decode<bus::Envelope>(frames.envelope);
    if (!header) return {};
    if (header->kind == bus::ReportWritten::kind) return {.loss = loses_size_reports_ ? 1.0 : 0.0};
    if (header->kind == bus::AwaitGrowth::kind || header->kind == bus::ReadEvents::kind)
      polls_[{to, from}] = header->id;
    const auto poll = polls_.find({from, to});
    const bool answers_poll =
        header->type == bus::MessageType::reply && poll != polls_.end() && poll->second == header->id;
    return {.loss = answers_poll && loses_replies_ ? 0.3 : 0.0};
  }

  bool perform(std::string_view what, Task<> task) {
    const Result<> done = world_.run(std::move(task), 1h);
    if (!done) result_.violations.push_back(fmt::format("errors: {}: {}", what, done.error().text()));
    return done.has_value();
  }

  // Also restarts the processes that were killed.
  bool start_cluster() {
    for (int i = 0; i < plan_.masters; ++i) cluster_.start_master(i);
    for (int i = 0; i < plan_.chunkservers; ++i) cluster_.start_chunkserver(i);
    if (!world_.run_until([this] { return cluster_.whole(); }, allow_for(plan_, 2min, 300))) {
      result_.violations.emplace_back("liveness: the cluster does not become whole");
      return false;
    }
    if (plan_.masters == 1) return true;
    if (!operator_) operator_.emplace(world_, network_, cluster_, plan_);
    return perform("waiting for the masters", operator_->until_whole());
  }

  std::unique_ptr<ClientProcess> new_process(std::string host, const ClientKey& key) {
    client::Settings settings = operator_settings(plan_);
    settings.deadline = 10min;
    return std::make_unique<ClientProcess>(world_, network_, std::move(host), random_.next(), settings, key);
  }

  Task<> prepare() {
    writer_ = new_process("writer", cluster_.admin_key());
    for (const std::string_view directory : kWatched)
      (void)co_await writer_->filesystem.make_directory(fmt::format("{}/{}", directory, subdirectory_), true);
    for (int i = 0; i < kGrowingFiles; ++i) co_await files_.emplace_back(*writer_, subdirectory_, i).create();
    for (const std::string_view directory : {std::string_view(), kWatched[0], kWatched[1]}) {
      const std::string host = fmt::format("listener{}", listeners_.size());
      const Invitation invitation{host, bus::kReader, std::string(directory)};
      const bus::Token token = co_await invite(writer_->filesystem, random_, invitation);
      const ClientKey key =
          co_await redeem(network_, writer_->node, random_, host, token, key_pair(random_), invitation.role);
      co_await listeners_.emplace_back(new_process(host, key), invitation.path, files_, result_.violations).start();
    }
  }

  void play_round() {
    const std::string fault = random_.pick(
        std::vector<std::string>{"nothing", "lost replies", "lost messages", "a partition", "a dead leader",
                                 "a dead chunkserver", "a restarted chunkserver", "a dead leader and chunkserver"});
    // A fault right after the last append finds that append unreported.
    const bool early = random_.chance(0.4) || fault == "lost replies";
    if (early) strike(fault);
    if (!perform("writing through " + fault, change_files())) return;
    if (!early) strike(fault);
    if (random_.chance(0.3) && !perform("renaming through " + fault, rename_directories())) return;
    world_.run_for(random_.jitter(4s));
    network_.set_faults(healthy_network(plan_));
    loses_replies_ = false;
    const auto informed = [this] {
      return std::ranges::all_of(listeners_, [](const Listener& one) { return one.missing().empty(); });
    };
    for (const Instant end = world_.now() + allow_for(plan_, 90s, 100); !informed() && world_.now() < end;)
      world_.run_for(100ms);
    for (const Listener& listener : listeners_) {
      if (!listener.missing().empty())
        result_.violations.push_back(fmt::format("live: after {}, {}", fault, listener.missing()));
    }
    (void)start_cluster();
  }

  // Dead chunkservers, and the dead leader of a group, stay down until the sizes have been checked.
  void strike(const std::string& fault) {
    const int server = static_cast<int>(random_.below(plan_.chunkservers));
    const int leader = std::max(cluster_.leader(), 0);
    loses_replies_ = fault == "lost replies";
    if (fault == "lost messages") {
      bus::SimNetwork::Faults faults = healthy_network(plan_);
      faults.loss = faults.repeat = 0.03;
      faults.late = 0.01;
      network_.set_faults(faults);
    }
    if (fault == "a partition") {
      const std::string from = fmt::format("cs{}", server), to = master_host(leader);
      network_.block(from, to);
      world_.after(random_.jitter(2s), [this, from, to] { network_.unblock(from, to); });
    }
    if (fault.contains("leader")) cluster_.kill_master(leader);
    if (fault.contains("leader") && plan_.masters == 1) cluster_.start_master();
    if (fault.contains("chunkserver")) cluster_.kill_chunkserver(server);
    if (fault.contains("restarted")) cluster_.start_chunkserver(server);
  }

  Task<> change_files() {
    std::vector<Task<>> writers;
    for (GrowingFile& file : files_) writers.push_back(change(&file));
    for (Result<>& one : co_await all_of(std::move(writers))) co_await std::move(one);
    writers.clear();
    for (GrowingFile& file : files_) {
      if (random_.chance(0.6)) writers.push_back(file.grow());
    }
    for (Result<>& one : co_await all_of(std::move(writers))) co_await std::move(one);
  }

  Task<> change(GrowingFile* file) {
    for (std::uint64_t left = random_.below(10); left > 0; --left) {
      if (random_.chance(0.5)) co_await writer_->node.sleep(random_.jitter(30ms));
      co_await file->change();
    }
  }

  Task<> rename_directories() {
    const std::string before = std::exchange(subdirectory_, subdirectory_ + "d");
    for (const std::string_view directory : kWatched) {
      co_await rename_for_certain(&writer_->filesystem, fmt::format("{}/{}", directory, before),
                                  fmt::format("{}/{}", directory, subdirectory_));
    }
  }

  const Plan& plan_;
  RunResult result_;
  Random random_{(plan_.seed * 31) + 0x11fe};
  // The logged size follows within seconds, and would hide a live size that is missing.
  const bool loses_size_reports_ = random_.chance(0.75);
  bool loses_replies_ = false;
  std::map<std::pair<std::string, std::string>, std::uint64_t> polls_;  // the latest id, by answering and asking host
  SimExecutor world_;
  bus::SimNetwork network_{world_, (plan_.seed * 31) + 23};
  Cluster cluster_{world_, network_, plan_};
  std::optional<GroupOperator> operator_;
  std::unique_ptr<ClientProcess> writer_;
  std::string subdirectory_ = "d";
  std::deque<GrowingFile> files_;
  std::deque<Listener> listeners_;
};

}  // namespace
}  // namespace live

RunResult run_live(Plan plan) {
  const ScopedMutant bug(plan.mutant);
  plan.keys = true;
  plan.masters = plan.seed % 4 == 0 ? 1 : kMastersMax;
  plan.chunkservers = plan.seed % 3 == 0 ? 4 : 3;
  plan.one_address = false;
  plan.faults.clear();
  plan.chunk_size = 256 << 10;
  plan.lease = 60s;
  plan.heartbeat = plan.data_wait = 1s;
  return live::Simulation(plan).run();
}

}  // namespace gfs::sim
