// gfs-sim: runs a whole cluster in one thread and virtual time, with faults from a seed, and checks its behaviour.
//
//   gfs-sim --seed N --minutes M [--seeds K] [--jobs J] [--faults all|none|LIST] [--masters N]
//           [--keys on|off] [--hardware fast|slow] [--mutant NAME [--control]] [--probes] [--verbose]
//   gfs-sim --site [--procedures LIST] --seed N --minutes M [the same options, except --faults and --masters]
//   gfs-sim --mirror [--deletion] --seed N --minutes M [--seeds K] [--jobs J] [--keys on|off] [--probes] [--verbose]
//   gfs-sim --mount --seed N --minutes M [the same options as the first form, except --masters]
//   gfs-sim --guarantees --seed N --minutes M [the same options as the first form, except --faults and --masters]
//   gfs-sim --full-disks [--incidents LIST] --seed N --minutes M [the same options as --guarantees]
//   gfs-sim --live --seed N --minutes M [--seeds K] [--jobs J] [--hardware fast|slow] [--mutant NAME] [--verbose]
//   gfs-sim --load [--traits LIST] --seed N [--seeds K] [--jobs J] [--keys on|off] [--mutant NAME] [--verbose]
//   gfs-sim --matrix [--cells PATTERN] [--sample N] [--seed N] [--jobs J] [--mutant NAME] [--verbose]
//   gfs-sim --liveness [--servers N] --seed N --minutes M [--seeds K] [--jobs J] [--faults LIST|none]
//   gfs-sim --scenario rack|newcomer|drain|gray --seed N [--seeds K]        (--story is the same)
//   gfs-sim --list-mutants
//
// Exit codes: 0 clean; 1 a checker failed (stderr has its name and the replay command; no later seed runs, except with
// --keep-going); 2 usage.
// The last line of stdout is "trace hash <16 hex digits>", of the last seed that ran.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <sstream>

#include "base/log.h"
#include "base/probe.h"
#include "tests/sim/deletion/deletion_run.h"
#include "tests/sim/full_disks/full_disks_run.h"
#include "tests/sim/full_disks/incidents.h"
#include "tests/sim/guarantees/guarantees_run.h"
#include "tests/sim/live/live_run.h"
#include "tests/sim/load/load_plan.h"
#include "tests/sim/load/load_run.h"
#include "tests/sim/matrix/directed.h"
#include "tests/sim/matrix/matrix_run.h"
#include "tests/sim/mirror/mirror_run.h"
#include "tests/sim/mount/mount_run.h"
#include "tests/sim/mutants.h"
#include "tests/sim/run.h"
#include "tests/sim/scenarios/liveness.h"
#include "tests/sim/scenarios/operator_scenarios.h"
#include "tests/sim/seeds.h"
#include "tests/sim/site/procedures/catalog.h"
#include "tests/sim/site/site_run.h"

namespace {

struct Options {
  gfs::sim::Seeds seeds;
  double minutes = 1;
  std::string faults;
  std::string mutant;
  bool control = false;  // with the mutant's faults and settings, but without its bug
  bool probes = false;
  bool verbose = false;
  bool list_mutants = false;
  bool liveness = false;
  bool site = false;
  bool mirror = false, deletion = false;
  bool mount = false;
  bool guarantees = false;
  bool live = false;
  bool load = false;
  bool full_disks = false;
  std::vector<std::string> incidents;
  bool matrix = false;
  std::string cells = "*";
  std::size_t sample = 0;
  std::vector<std::string> traits;
  bool keep_going = false;
  std::vector<std::string> procedures;
  bool aging = false;
  bool objects = false, versions = false;
  std::string keys, hardware;  // empty: the seed chooses
  std::string scenario;
  int servers = 50;
  int masters = 0;  // the seed chooses
};

std::string replay;  // the command that repeats the running seed

// A failed CHECK ends the program: print the seed, too.
void on_abort(int) {
  (void)!write(STDERR_FILENO, replay.data(), replay.size());
  std::signal(SIGABRT, SIG_DFL);
}

std::string replay_of(const Options& options, std::uint64_t seed) {
  if (!options.scenario.empty()) return fmt::format("replay: gfs-sim --story {} --seed {}\n", options.scenario, seed);
  if (options.liveness) {
    return fmt::format("replay: gfs-sim --liveness --servers {} --seed {} --minutes {}{}\n", options.servers, seed,
                       options.minutes, options.faults.empty() ? "" : " --faults " + options.faults);
  }
  std::string deployment = options.site ? " --site" : options.mirror ? " --mirror" : options.mount ? " --mount" : "";
  if (options.guarantees) deployment = " --guarantees";
  if (options.live) deployment = " --live";
  if (options.load) deployment = " --load";
  if (options.full_disks) deployment = " --full-disks";
  if (!options.incidents.empty()) deployment += fmt::format(" --incidents {}", fmt::join(options.incidents, ","));
  if (!options.traits.empty()) deployment += fmt::format(" --traits {}", fmt::join(options.traits, ","));
  if (options.aging) deployment += " --aging";
  if (options.objects) deployment += " --objects";
  if (options.versions) deployment += " --versions";
  if (options.deletion) deployment += " --deletion";
  if (!options.procedures.empty()) deployment += fmt::format(" --procedures {}", fmt::join(options.procedures, ","));
  if (!options.keys.empty()) deployment += " --keys " + options.keys;
  if (!options.hardware.empty()) deployment += " --hardware " + options.hardware;
  return fmt::format("replay: gfs-sim --seed {} --minutes {}{}{}{}{}{}\n", seed, options.minutes, deployment,
                     options.masters == 0 ? "" : fmt::format(" --masters {}", options.masters),
                     options.faults.empty() ? "" : " --faults " + options.faults,
                     options.mutant.empty() ? "" : " --mutant " + options.mutant, options.control ? " --control" : "");
}

gfs::Result<std::set<std::string>> parse_liveness_faults(const std::string& list) {
  if (list.empty()) return gfs::sim::kLivenessFaults;
  std::set<std::string> faults;
  if (list == "none") return faults;
  std::istringstream words(list);
  for (std::string word; std::getline(words, word, ',');) {
    if (!gfs::sim::kLivenessFaults.contains(word))
      return gfs::fail(gfs::Code::invalid_argument, "unknown fault \"{}\": none, or some of {}", word,
                       fmt::join(gfs::sim::kLivenessFaults, ","));
    faults.insert(word);
  }
  return faults;
}

// A mutant starts from a cluster without keys on fast hardware, and selects what else it needs.
gfs::sim::Deployment deployment_of(const Options& options) {
  gfs::sim::Deployment fixed;
  if (!options.mutant.empty()) fixed = {.site = false, .keys = false, .slow = false};
  if (options.site || !options.faults.empty() || options.masters != 0) fixed.site = options.site;
  if (options.mount) fixed.site = false;
  if (options.guarantees) fixed.site = true;
  if (options.load) fixed.keys = true;
  fixed.finite = options.mutant.empty() && !options.mirror && !options.mount && !options.guarantees && !options.live;
  if (options.full_disks) fixed = {.site = true, .keys = fixed.keys, .slow = false};
  if (!options.keys.empty()) fixed.keys = options.keys == "on";
  if (!options.hardware.empty()) fixed.slow = options.hardware == "slow";
  return fixed;
}

gfs::sim::SeedResult run_one(const Options& options, const std::set<std::string>& faults, bool exactly,
                             std::uint64_t seed) {
  replay = replay_of(options, seed);
  const std::map<std::string, std::uint64_t> before = gfs::Probe::report();
  if (!options.scenario.empty()) return gfs::sim::run_scenario(options.scenario, seed, options.seeds.count == 1);
  if (options.liveness) return gfs::sim::run_liveness({options.servers, options.minutes, faults}, seed);
  gfs::sim::Plan plan = gfs::sim::make_plan(seed, options.minutes, faults, exactly, options.mutant, options.masters);
  gfs::sim::choose_deployment(plan, deployment_of(options));
  plan.mirror = options.mirror;
  plan.mount = options.mount;
  plan.guarantees = options.guarantees;
  plan.load = options.load;
  plan.full_disks = options.full_disks;
  if (options.deletion) plan.procedures = {"deletion"};
  if (options.live) plan.procedures = {"live"};
  if (options.aging) plan.procedures = {"aging"};
  if (options.objects) plan.procedures = {"objects"};
  if (options.versions) plan.procedures = {"versions"};
  const gfs::sim::Mutant* mutant = gfs::sim::find_mutant(options.mutant);
  if (mutant != nullptr && mutant->tune != nullptr) mutant->tune(plan);
  if (!options.procedures.empty()) plan.procedures = {options.procedures.begin(), options.procedures.end()};
  if (!options.traits.empty()) plan.procedures = {options.traits.begin(), options.traits.end()};
  if (!options.incidents.empty()) plan.procedures = {options.incidents.begin(), options.incidents.end()};
  if (options.control) plan.mutant.clear();
  if (options.verbose && !plan.mirror && !plan.mount && !plan.load) fmt::print(stderr, "{}\n", plan.text());
  gfs::sim::RunResult run = plan.load                              ? gfs::sim::run_load(plan)
                            : plan.full_disks                      ? gfs::sim::full_disks::run(plan)
                            : plan.matrix                          ? gfs::sim::matrix::run_directed(plan)
                            : plan.procedures.contains("deletion") ? gfs::sim::run_deletion(plan)
                            : plan.procedures.contains("live")     ? gfs::sim::run_live(plan)
                            : plan.mirror                          ? gfs::sim::run_mirror(plan)
                            : plan.mount                           ? gfs::sim::run_mount(plan)
                            : plan.guarantees                      ? gfs::sim::guarantees::run(plan)
                            : plan.site                            ? gfs::sim::run_site(plan)
                                                                   : gfs::sim::run(plan);
  gfs::sim::SeedResult result;
  result.seed = seed;
  result.violations = std::move(run.violations);
  result.trace = run.trace;
  result.virtual_seconds = run.virtual_seconds;
  result.counts = std::move(run.counts);
  result.probes = gfs::Probe::report();
  for (auto& [name, count] : result.probes) {
    auto found = before.find(name);
    if (found != before.end()) count -= found->second;
  }
  return result;
}

void print_probes(const std::map<std::string, std::uint64_t>& probes) {
  for (const auto& [name, count] : probes) {
    if (count > 0) fmt::print("probe {:>10} {}\n", count, name);
  }
  for (const auto& [name, count] : probes) {
    if (count == 0) fmt::print("probe      never {}\n", name);
  }
}

int run_all(const Options& options, const std::set<std::string>& faults, bool exactly) {
  std::map<std::string, std::uint64_t> probes = gfs::Probe::report();
  std::uint64_t trace = 0;
  double virtual_seconds = 0;
  std::uint64_t count = 0;
  int failed = 0;
  std::map<std::string, std::vector<std::int64_t>> samples;
  std::signal(SIGABRT, on_abort);
  const auto began = std::chrono::steady_clock::now();
  auto run = [&](std::uint64_t seed) { return run_one(options, faults, exactly, seed); };
  auto report = [&](const gfs::sim::SeedResult& result) {
    trace = result.trace;
    ++count;
    virtual_seconds += result.virtual_seconds;
    for (const auto& [name, hits] : result.probes) probes[name] += hits;
    for (const auto& [name, values] : result.samples)
      samples[name].insert(samples[name].end(), values.begin(), values.end());
    fmt::print("seed {}: {}, {}\n", result.seed, result.violations.empty() ? "clean" : "FAILED", result.counts);
    std::fflush(stdout);
    if (result.violations.empty()) return true;
    ++failed;
    for (const std::string& violation : result.violations) fmt::print(stderr, "checker {}\n", violation);
    fmt::print(stderr, "{}", replay_of(options, result.seed));
    if (result.violations.front().starts_with("crash:")) return false;  // the rest of its batch is lost
    return options.keep_going || options.liveness;                      // the figures of liveness need all seeds
  };
  gfs::sim::run_seeds(options.seeds, run, report);
  const double took = std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
  if (options.probes) print_probes(probes);
  if (options.liveness) {
    const std::string missed = gfs::sim::print_liveness(samples);
    if (!missed.empty()) fmt::print(stderr, "checker liveness: {}\n", missed);
    failed += missed.empty() ? 0 : 1;
  }
  fmt::print("{} seeds, {} failed, {:.0f} virtual seconds in {:.1f} s: {:.0f} times real time\n", count, failed,
             virtual_seconds, took, virtual_seconds / took);
  fmt::print("trace hash {:016x}\n", trace);
  return failed == 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  Options options;
  CLI::App app("Simulates a gfs cluster with faults and checks it", "gfs-sim");
  app.add_option("--seed", options.seeds.first, "First seed");
  app.add_option("--seeds", options.seeds.count, "How many seeds to run, starting with --seed")
      ->check(CLI::Range(1, 1000000));
  app.add_option("--jobs", options.seeds.jobs, "How many processes run seeds in parallel")->check(CLI::Range(1, 256));
  app.add_option("--minutes", options.minutes, "Virtual minutes with faults")->check(CLI::Range(0.01, 100000.0));
  app.add_option("--faults", options.faults,
                 "all, none, or a comma-separated list; by default each seed chooses (a mutant has its own)");
  app.add_option("--masters", options.masters, "How many masters there are; by default each seed chooses")
      ->check(CLI::Range(1, gfs::sim::kMastersMax));
  CLI::Option* site = app.add_flag("--site", options.site,
                                   "Run only the site simulation: three machines, an operator and short-lived clients")
                          ->excludes("--faults", "--masters");
  app.add_flag("--mirror", options.mirror, "Run only the mirror simulation: two clusters and a mirror between them")
      ->excludes("--site", "--faults", "--masters");
  app.add_flag("--mount", options.mount, "Run only the mount simulation: three mounts and an ordinary client")
      ->excludes("--site", "--mirror", "--masters");
  app.add_flag("--guarantees", options.guarantees,
               "Run only the guarantees simulation: a mount, libraries and a queue through power cuts and restores")
      ->excludes("--site", "--mirror", "--mount", "--faults", "--masters");
  app.add_flag("--aging", options.aging, "With --guarantees: age a site through many trash periods of --minutes each")
      ->needs("--guarantees");
  app.add_flag("--objects", options.objects, "With --guarantees: run two S3 gateways in every seed")
      ->needs("--guarantees")
      ->excludes("--aging");
  app.add_flag("--versions", options.versions, "With --guarantees: read and process files that are rewritten")
      ->needs("--guarantees")
      ->excludes("--aging", "--objects");
  app.add_flag("--deletion", options.deletion, "With --mirror: judge each file that expires")->needs("--mirror");
  app.add_option("--procedures", options.procedures, "With --site: the procedures that the operator chooses from")
      ->delimiter(',')
      ->check(CLI::IsMember(gfs::sim::procedure_names()))
      ->needs(site);
  app.add_option("--keys", options.keys, "Whether the cluster has keys; by default each seed chooses")
      ->check(CLI::IsMember({"on", "off"}));
  app.add_option("--hardware", options.hardware, "The speed of disks and network; by default each seed chooses")
      ->check(CLI::IsMember({"fast", "slow"}));
  app.add_flag("--load", options.load, "Run only the load simulation: clients overload a cluster that has no faults")
      ->excludes("--site", "--mirror", "--mount", "--guarantees", "--faults", "--masters", "--hardware");
  app.add_option("--traits", options.traits, "With --load: the hardware and workloads that the seed chooses from")
      ->delimiter(',')
      ->check(CLI::IsMember(gfs::sim::load_traits()))
      ->needs("--load");
  app.add_flag("--full-disks", options.full_disks,
               "Run only the simulation of full disks: writers keep a steady turnover while machines come and go")
      ->excludes("--site", "--mirror", "--mount", "--guarantees", "--load", "--faults", "--masters", "--hardware");
  app.add_option("--incidents", options.incidents, "With --full-disks: the incidents that the seed chooses from")
      ->delimiter(',')
      ->check(CLI::IsMember(gfs::sim::full_disks::incident_names()))
      ->needs("--full-disks");
  app.add_flag("--live", options.live, "Run only the simulation of live events: subscribers follow growing files")
      ->excludes("--site", "--mirror", "--mount", "--guarantees", "--load", "--full-disks", "--faults", "--masters",
                 "--keys");
  app.add_flag("--keep-going", options.keep_going, "Continue after a seed that fails a checker");
  app.add_option("--mutant", options.mutant, "A deliberate bug to switch on")->check([](const std::string& name) {
    return gfs::sim::find_mutant(name) != nullptr ? "" : name + " is not one of --list-mutants";
  });
  app.add_flag("--control", options.control,
               "With --mutant: use its faults and settings without the bug, to show that the checkers find the bug");
  app.add_flag("--list-mutants", options.list_mutants, "List the deliberate bugs");
  app.add_flag("--probes", options.probes, "Print how often each rare branch was reached, and which never were");
  app.add_flag(
      "--liveness", options.liveness,
      "Measure how soon the master detects crashes, and whether it gives up live servers; --faults: some of loss, "
      "oneway, slow, stall, tcp, or none");
  app.add_option("--story,--scenario", options.scenario,
                 "A scenario from an operator's view; with a single seed it prints what happens")
      ->check(CLI::IsMember(gfs::sim::kScenarios));
  app.add_option("--servers", options.servers, "With --liveness: how many chunkservers")->check(CLI::Range(2, 1000));
  app.add_flag("--verbose", options.verbose, "Print each seed's plan and the nodes' logs");
  app.add_flag("--matrix", options.matrix, "Run the fault matrix: each fault of each file on one of three machines")
      ->excludes("--site", "--mirror", "--mount", "--guarantees", "--load", "--liveness", "--scenario", "--faults",
                 "--full-disks", "--masters", "--hardware", "--keys", "--seeds", "--control");
  app.add_option("--cells", options.cells,
                 "With --matrix: a pattern for FILE:FAULT:ROLE:MOMENT, such as 'master/vote:*'")
      ->needs("--matrix");
  app.add_option("--sample", options.sample, "With --matrix: run only this many cells, chosen by the seed")
      ->check(CLI::Range(1, 1000000))
      ->needs("--matrix");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  if (options.list_mutants) {
    for (const gfs::sim::Mutant& mutant : gfs::sim::mutants()) {
      fmt::print("{:<32} {:<14}{:<5}{}\n", mutant.name, mutant.part, mutant.failure, mutant.breaks);
    }
    return 0;
  }
  bool exactly = !options.faults.empty();
  gfs::Result<std::set<std::string>> faults = options.liveness
                                                  ? parse_liveness_faults(options.faults)
                                                  : gfs::sim::parse_faults(exactly ? options.faults : "all");
  if (!faults) {
    fmt::print(stderr, "gfs-sim: {}\n", faults.error().message);
    return 2;
  }
  if (!exactly && !options.mutant.empty()) {
    *faults = gfs::sim::find_mutant(options.mutant)->faults;
    exactly = true;
  }
  gfs::log::set_level(options.verbose ? gfs::log::Level::info : gfs::log::Level::off);
  if (options.matrix) {
    return gfs::sim::matrix::run_matrix(
        {options.seeds.first, options.seeds.jobs, options.cells, options.sample, options.mutant});
  }
  return run_all(options, *faults, exactly);
}
