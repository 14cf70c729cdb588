#include "tests/raft_check/search.h"

#include <algorithm>
#include <array>
#include <deque>
#include <numeric>
#include <utility>

#include "base/check.h"
#include "tests/raft_check/node.h"
#include "tests/raft_check/table.h"

namespace gfs::master::raft {

namespace {

constexpr Instant kNow{1h};
constexpr Settings kNoClocks{.heartbeat = 0ms, .election_min = 0ms, .election_max = 0ms};
constexpr std::size_t kMastersMax = 3, kOrders = 6;

// One hash for each permutation of the masters.
using Hashes = std::array<std::uint64_t, kOrders>;

struct Event {
  enum class Kind : std::uint8_t { campaign, beat, propose, change, write, crash, receive, compact, fetch };
  Kind kind{};
  std::uint32_t master = 0;  // 0 to 2
  std::uint32_t detail = 0;  // the message, the parts kept, the new voter, the source of the checkpoint

  std::uint32_t packed() const { return static_cast<std::uint32_t>(kind) << 28 | master << 26 | detail; }
  static Event unpack(std::uint32_t from) {
    return {static_cast<Kind>(from >> 28), from >> 26 & 3, from & ((1U << 26) - 1)};
  }
};

struct Master {
  Node node;
  Hashes hashes{};
};

struct Letter {
  Packet packet;
  std::array<std::uint32_t, kOrders> names{};  // its id under each permutation of the masters
};

struct Past {
  Invariants invariants;
  std::string wrong;
  Hashes hashes{};
};

// What an event does to one master.
struct Effect {
  std::uint32_t master = 0;
  std::vector<std::uint32_t> sent;
};

// All masters, and all messages that may still arrive.
struct State {
  std::array<std::uint32_t, kMastersMax> masters{};
  std::uint32_t past = 0;
  std::uint32_t crashes = 0, checkpoints = 0, changes = 0;
  std::uint32_t number = 0;            // in the order in which states were found
  std::vector<std::uint32_t> letters;  // sorted
};

enum class Order : std::uint8_t { depth_first, breadth_first };

class Search {
 public:
  Search(const Scope& scope, Order order) : scope_(scope), order_(order) {
    CHECK(scope.masters >= 1 && scope.masters <= kMastersMax, "a small group");
    std::array<std::uint64_t, kMastersMax> names{1, 2, 3};
    do {
      if (std::equal(names.begin() + scope.masters, names.end(), std::array{1, 2, 3}.begin() + scope.masters))
        orders_.push_back(names);
    } while (std::ranges::next_permutation(names).found);
  }

  Found go() {
    begin();
    while (!waiting_.empty() && !done()) {
      // Depth-first search visits fewer states, because states with many messages come early and subsume those with
      // fewer.
      const bool last = order_ == Order::depth_first;
      const State state = std::move(last ? waiting_.back() : waiting_.front());
      last ? waiting_.pop_back() : waiting_.pop_front();
      visit(state);
    }
    found_.states = parents_.size();
    found_.groups = seen_.size();
    found_.complete = !done();
    return found_;
  }

 private:
  bool done() const { return !found_.wrong.empty() || (scope_.states > 0 && parents_.size() >= scope_.states); }

  template <class Describe>
  Hashes hashes_of(Describe describe) const {
    Hashes out{};
    Numbers numbers;
    for (std::size_t i = 0; i < orders_.size(); ++i) {
      numbers.clear();
      describe([&](MasterId id) { return id.value == 0 ? 0 : orders_[i][id.value - 1]; }, numbers);
      out[i] = std::accumulate(numbers.begin(), numbers.end(), std::uint64_t{numbers.size()}, mix);
    }
    return out;
  }

  void begin() {
    Members members;
    for (std::uint64_t id = 1; id <= (scope_.changes > 0 ? 1 : scope_.masters); ++id) members.voters.push_back({id});
    State state;
    past_.number(0, [] { return Past{}; });
    for (std::uint32_t i = 0; i < scope_.masters; ++i) {
      const MasterId id{i + 1};
      Node node(id, members.votes(id) ? members : Members{}, kNoClocks);
      node.start(1, kNow);
      state.masters[i] = keep(std::move(node)).master;
    }
    for (std::uint32_t i = 0; i < scope_.masters; ++i) saturate(state, i);
    add(state, {}, {});
  }

  // Runs all actions of a master that need no time.
  Effect keep(Node node) {
    std::vector<Packet> packets;
    for (;;) {
      node.begin_write();
      std::ranges::move(node.send(kNow), std::back_inserter(packets));
      if (scope_.slow_disks || !node.writes()) break;
      node.finish_write(kNow);
    }
    Effect out;
    for (Packet& packet : packets) {
      const Hashes hashes = hashes_of([&](const NameOf& name, Numbers& numbers) {
        describe(packet.message, name, numbers);
        describe(packet.entries, name, numbers);
      });
      out.sent.push_back(letters_.number(hashes[0], [&] {
        Letter letter{std::move(packet)};
        for (std::size_t i = 0; i < orders_.size(); ++i)
          letter.names[i] = names_.number(hashes[i], [] { return true; });
        return letter;
      }));
    }
    std::ranges::sort(out.sent);
    out.sent.erase(std::ranges::unique(out.sent).begin(), out.sent.end());
    const Hashes hashes = hashes_of([&](const NameOf& name, Numbers& numbers) { node.describe(name, numbers); });
    out.master = masters_.number(hashes[0], [&] { return Master{std::move(node), hashes}; });
    return out;
  }

  const Effect& effect(const State& state, const Event& event) {
    const std::uint32_t master = state.masters[event.master];
    std::uint64_t key = mix(std::uint64_t{master} << 32 | event.packed(), 1);
    if (event.kind == Event::Kind::fetch) key = mix(key, state.masters[event.detail]);
    if (event.kind == Event::Kind::propose) key = mix(key, state.crashes);
    return effects_[effects_.number(key, [&] { return compute(state, event); })];
  }

  Effect compute(const State& state, const Event& event) {
    using enum Event::Kind;
    Node node = masters_[state.masters[event.master]].node;
    switch (event.kind) {
      case campaign:
        node.campaign(kNow);
        break;
      case beat:
        node.tick(kNow);
        break;
      case propose:
        // A master that lost its memory may use an index again, for something else.
        static_cast<void>(node.propose(1 + state.crashes));
        break;
      case change:
        static_cast<void>(node.propose(changed(node.raft().members(), {event.detail})));
        break;
      case write:
        node.finish_write(kNow);
        break;
      case crash:
        node.cut_power(event.detail);
        node.start(1, kNow);
        break;
      case receive:
        node.receive(letters_[event.detail].packet, kNow);
        break;
      case compact:
        node.compact(0);
        break;
      case fetch:
        node.fetch(masters_[state.masters[event.detail]].node, kNow);
        break;
    }
    return keep(std::move(node));
  }

  // Toggles the membership of this voter.
  static Members changed(Members members, MasterId voter) {
    if (std::erase(members.voters, voter) == 0) members.voters.push_back(voter);
    std::ranges::sort(members.voters);
    return members;
  }

  void visit(const State& state) {
    using enum Event::Kind;
    for (std::uint32_t i = 0; i < scope_.masters; ++i) {
      const Node& node = masters_[state.masters[i]].node;
      const Raft& raft = node.raft();
      if (!raft.leads() && raft.term() < scope_.terms) follow(state, {campaign, i, 0});
      if (raft.leads() && raft.last() < scope_.entries) follow(state, {propose, i, 0});
      if (raft.leads() && state.changes < scope_.changes) {
        for (std::uint32_t id = 1; id <= scope_.masters; ++id) follow(state, {change, i, id});
      }
      if (node.writes()) follow(state, {write, i, 0});
      for (std::uint32_t parts = 0; state.crashes < scope_.crashes && parts <= node.parts(); ++parts)
        follow(state, {crash, i, parts});
      if (state.checkpoints < scope_.checkpoints && raft.commit() > node.disk().checkpoint)
        follow(state, {compact, i, 0});
      if (raft.wanted()) follow(state, {fetch, i, static_cast<std::uint32_t>(raft.wanted()->from.value - 1)});
    }
    for (std::uint32_t letter : state.letters) follow(state, arrival(letter));
  }

  void follow(const State& from, const Event& event) {
    if (done()) return;
    ++found_.steps;
    const Effect& effect = this->effect(from, event);
    const bool counted = event.kind == Event::Kind::crash;
    if (effect.master == from.masters[event.master] && !counted) return;  // saturate() has done that
    State state = from;
    state.masters[event.master] = effect.master;
    state.crashes += event.kind == Event::Kind::crash ? 1 : 0;
    state.checkpoints += event.kind == Event::Kind::compact ? 1 : 0;
    state.changes += event.kind == Event::Kind::change ? 1 : 0;
    saturate(state, event.master, effect.sent);
    add(state, event, from.number);
  }

  // Adds all messages that the masters can send without changing state: heartbeats, and replies to duplicates. This is
  // safe, because more messages only enable more behaviours. Only `master` has changed, and it has sent `fresh`.
  void saturate(State& state, std::uint32_t master, std::vector<std::uint32_t> fresh = {}) {
    const auto send = [&](const Event& event) {
      const Effect& effect = this->effect(state, event);
      if (effect.master != state.masters[event.master]) return false;
      fresh.insert(fresh.end(), effect.sent.begin(), effect.sent.end());
      return true;
    };
    std::vector<std::uint32_t>& all = state.letters;
    std::vector<std::uint32_t> old;
    std::erase_if(all, [&](std::uint32_t letter) {
      if (arrival(letter).master != master) return false;
      fresh.push_back(letter);
      return true;
    });
    if (masters_[state.masters[master]].node.raft().leads()) send({Event::Kind::beat, master, 0});
    while (!fresh.empty()) {
      const std::uint32_t letter = fresh.back();
      fresh.pop_back();
      const auto at = std::ranges::lower_bound(all, letter);
      if ((at != all.end() && *at == letter) || is_dead(state, letter)) continue;
      all.insert(at, letter);
      if (send(arrival(letter)) && !scope_.late && is_old(state, letter)) old.push_back(letter);
    }
    if (scope_.late) return;
    std::erase_if(all, [&](std::uint32_t one) {
      if (std::ranges::find(old, one) != old.end()) return true;
      return std::ranges::any_of(all, [&](std::uint32_t other) {
        return one != other && is_covered(letters_[one].packet.message, letters_[other].packet.message);
      });
    });
  }

  Event arrival(std::uint32_t letter) const {
    const MasterId to = letters_[letter].packet.message.to;
    return {Event::Kind::receive, static_cast<std::uint32_t>(to.value - 1), letter};
  }

  // Whether a message can change nothing any more, so that it need not be remembered.
  bool is_dead(const State& state, std::uint32_t letter) const {
    using enum Message::Kind;
    const Message& message = letters_[letter].packet.message;
    const Node& receiver = masters_[state.masters[message.to.value - 1]].node;
    const std::uint64_t term = receiver.disk().vote.term;
    // A reply could still tell the sender of the later term, but the messages of that term do so as well.
    if (message.term != term) return message.term < term;
    const Raft& raft = receiver.raft();
    const bool now = raft.term() == term;
    if (message.kind == vote) return !now || raft.role() != Role::candidate;
    if (message.kind == appended) {
      if (!now || !raft.leads()) return true;
      const auto follower = raft.progress().find(message.from);
      if (follower == raft.progress().end()) return false;
      const std::uint64_t known = follower->second.match;
      return message.granted ? message.index <= known && message.at < known : message.at <= known;
    }
    return false;
  }

  // Whether the receiver already has the contents of the message on disk.
  bool is_old(const State& state, std::uint32_t letter) const {
    const Message& message = letters_[letter].packet.message;
    const Node& receiver = masters_[state.masters[message.to.value - 1]].node;
    const Raft& raft = receiver.raft();
    const std::uint64_t end = message.index + message.count;
    return message.kind == Message::Kind::append && raft.term() == message.term && raft.commit() >= message.commit &&
           raft.log().has(end) && receiver.disk().log.size() >= end &&
           raft.log().term_at(end) == (message.count > 0 ? message.entries_term : message.log_term) &&
           chain_at(receiver.disk().log, end) == chain_at(receiver.log(), end);
  }

  // Whether `other` subsumes `one`.
  static bool is_covered(const Message& one, const Message& other) {
    const bool same = one.kind == other.kind && one.from == other.from && one.to == other.to && one.term == other.term;
    if (!same) return false;
    if (one.kind == Message::Kind::appended)
      return one.granted && other.granted && other.index >= one.index && other.at >= one.at;
    if (one.kind != Message::Kind::append || one.commit > other.commit) return false;
    const std::uint64_t end = one.index + one.count, other_end = other.index + other.count;
    if (one.count == 0) return other.index >= one.index;
    return other.index <= one.index && other_end >= end && other.entries_term == one.entries_term;
  }

  void add(State& state, const Event& event, std::uint32_t parent) {
    state.past = past_of(state);
    // Skip the state if a visited state has the same masters, up to permutation, and a superset of its messages.
    if (!seen_.insert(names_of(state))) return;
    state.number = static_cast<std::uint32_t>(parents_.size());
    parents_.emplace_back(parent, event.packed());
    waiting_.push_back(state);
    found_.wrong = past_[state.past].wrong;
    for (std::uint32_t i = 0; i < scope_.masters && found_.wrong.empty(); ++i)
      found_.wrong = masters_[state.masters[i]].node.wrong();
    if (!found_.wrong.empty()) explain(state.number);
  }

  // Returns the canonical form of the masters' states and the messages, which is the same for all permutations.
  NamedSet names_of(const State& state) const {
    std::pair<std::uint64_t, std::size_t> least{~std::uint64_t{0}, 0};
    for (std::size_t i = 0; i < orders_.size(); ++i) {
      std::uint64_t sum = past_[state.past].hashes[i];
      for (std::uint32_t m = 0; m < scope_.masters; ++m) sum += masters_[state.masters[m]].hashes[i];
      least = std::min(least, {mix(sum, state.crashes << 16 | state.checkpoints << 8 | state.changes), i});
    }
    std::vector<std::uint32_t> names;
    names.reserve(state.letters.size());
    for (std::uint32_t letter : state.letters) names.push_back(letters_[letter].names[least.second]);
    std::ranges::sort(names);
    return {least.first, std::move(names)};
  }

  // The history of commits and leaders, which the masters themselves may have forgotten.
  std::uint32_t past_of(const State& state) {
    std::uint64_t key = state.past + 1;
    for (std::uint32_t i = 0; i < scope_.masters; ++i) key = mix(key, state.masters[i]);
    return pasts_[pasts_.number(key, [&] {
      Past past = past_[state.past];
      std::vector<View> views;
      for (std::uint32_t i = 0; i < scope_.masters; ++i) views.push_back(masters_[state.masters[i]].node.view(kNow));
      past.wrong = past.invariants.check(views, kNow);
      past.hashes = hashes_of([&](const NameOf& name, Numbers& numbers) { past.invariants.describe(name, numbers); });
      return past_.number(past.wrong.empty() ? past.hashes[0] : mix(past.hashes[0], 1), [&] { return past; });
    })];
  }

  void explain(std::uint32_t number) {
    for (; number > 0; number = parents_[number].first)
      found_.trace.push_back(text(Event::unpack(parents_[number].second)));
    std::ranges::reverse(found_.trace);
  }

  std::string text(const Event& event) const {
    constexpr std::array kKinds{
        "begins an election",       "sends heartbeats",         "gets an entry", "changes voter",
        "finishes its write",       "loses power; parts kept:", "gets",          "makes a checkpoint",
        "fetches a checkpoint from"};
    std::string out = fmt::format("{} {}", event.master + 1, kKinds[static_cast<std::size_t>(event.kind)]);
    if (event.kind == Event::Kind::receive) return out + " " + raft::text(letters_[event.detail].packet.message);
    if (event.kind == Event::Kind::change || event.kind == Event::Kind::crash) out += fmt::format(" {}", event.detail);
    if (event.kind == Event::Kind::fetch) out += fmt::format(" {}", event.detail + 1);
    return out;
  }

  const Scope scope_;
  const Order order_;
  std::vector<std::array<std::uint64_t, kMastersMax>> orders_;
  Index<Master> masters_;
  Index<Letter> letters_;
  Index<Past> past_;
  Index<Effect> effects_;
  Index<std::uint32_t> pasts_;  // into past_
  Index<bool> names_;
  Covers seen_;
  std::deque<State> waiting_;
  std::vector<std::pair<std::uint32_t, std::uint32_t>> parents_;  // and the event that led from there
  Found found_;
};

}  // namespace

Found search(const Scope& scope) {
  Found found = Search(scope, Order::depth_first).go();
  if (found.wrong.empty()) return found;
  Scope near = scope;
  near.states = std::max<std::uint64_t>(found.states * 4, 1'000'000);
  Found shortest = Search(near, Order::breadth_first).go();
  if (shortest.wrong.empty()) return found;
  found.wrong = std::move(shortest.wrong);
  found.trace = std::move(shortest.trace);
  return found;
}

}  // namespace gfs::master::raft
