#include <sys/ioctl.h>

#include "base/units.h"
#include "bus/monitoring/rates.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/monitoring/nodes.h"
#include "client_cli/cli/output/table.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

// The load since the previous sample.
struct TopView {
  bus::Rates all;
  std::vector<std::pair<ClusterNode, std::optional<bus::Rates>>> nodes;  // nullopt: the node is unreachable
};

using CountsByNode = std::map<bus::Address, bus::AskCounts::Reply>;

Result<TopView> sample_nodes(Session& session, const std::vector<ClusterNode>& nodes, CountsByNode& before) {
  auto answers = ask_nodes(session, nodes, bus::AskCounts(), 1s);
  if (!answers) return fail(std::move(answers));
  TopView view;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    std::optional<bus::Rates>& rates = view.nodes.emplace_back(nodes[i], std::nullopt).second;
    if (!(*answers)[i]) continue;
    const bus::AskCounts::Reply& now = *(*answers)[i];
    bus::AskCounts::Reply& earlier = before.try_emplace(nodes[i].address, now).first->second;
    rates.emplace().add(earlier, now);
    view.all.add(earlier, now);
    earlier = now;
  }
  if (before.empty() && !answers->empty()) return fail(std::move(answers->front()));
  return view;
}

double quantile_ms(const bus::Rates::Requests& requests, double share) {
  return static_cast<double>(requests.times.quantile(share).value_or(Duration::zero()) / 1us) / 1000;
}

Json top_json(const TopView& view) {
  Json kinds = Json::array(), nodes = Json::array(), keys = Json::array();
  for (const auto& [kind, one] : view.all.by_kind) {
    kinds.push_back({{"kind", kind},
                     {"rate", one.all},
                     {"failed", one.failed},
                     {"p50_ms", quantile_ms(one, 0.5)},
                     {"p99_ms", quantile_ms(one, 0.99)}});
  }
  for (const auto& [node, answered] : view.nodes) {
    const bus::Rates rates = answered.value_or(bus::Rates());
    nodes.push_back({{"name", node.name},
                     {"role", node.role},
                     {"answers", answered.has_value()},
                     {"rate", rates.of_clients().all},
                     {"read", rates.read},
                     {"written", rates.written}});
  }
  for (const auto& [name, one] : view.all.busiest_keys())
    keys.push_back({{"name", name}, {"rate", one.requests}, {"received", one.received}, {"sent", one.sent}});
  return {{"read", view.all.read}, {"written", view.all.written}, {"kinds", kinds}, {"nodes", nodes}, {"keys", keys}};
}

// The busiest first.
void print_kinds(Output& out, const bus::Rates& rates, std::size_t most) {
  std::vector<std::pair<std::string, bus::Rates::Requests>> kinds(rates.by_kind.begin(), rates.by_kind.end());
  std::ranges::sort(kinds, {}, [](const auto& one) { return std::pair(-one.second.all, one.first); });
  kinds.resize(std::min(kinds.size(), most));
  Table table({"kind", ">requests/s", ">failed/s", ">p50 ms", ">p99 ms"});
  for (const auto& [kind, one] : kinds) {
    table.add({out.name(kind), fmt::format("{:.1f}", one.all), fmt::format("{:.1f}", one.failed),
               fmt::format("{:.2f}", quantile_ms(one, 0.5)), fmt::format("{:.2f}", quantile_ms(one, 0.99))});
  }
  table.print(out);
}

std::string rate_size(double rate) { return format_size(static_cast<std::uint64_t>(rate)); }

// Ends a table with the number of rows that did not fit, if any, and an empty line.
void print_omitted(Output& out, std::size_t rows) { out.line(rows > 0 ? fmt::format("and {} more\n", rows) : ""); }

void print_busiest_keys(Output& out, const bus::Rates& rates, std::size_t shown) {
  const bus::Rates::Keys keys = rates.busiest_keys();
  Table table({"key", ">requests/s", ">download/s", ">upload/s"});
  for (const auto& [name, one] : std::span(keys).first(shown)) {
    table.add({name.empty() ? "(no key)" : out.name(name), fmt::format("{:.1f}", one.requests), rate_size(one.sent),
               rate_size(one.received)});
  }
  table.print(out);
  print_omitted(out, keys.size() - shown);
}

void draw_top(Output& out, const TopView& view) {
  constexpr std::size_t kOtherLines = 10;
  winsize window{};
  (void)::ioctl(out.streams().output, TIOCGWINSZ, &window);
  const std::size_t rows = (window.ws_row > kOtherLines + 1 ? window.ws_row : 24) - kOtherLines;
  const std::size_t shown = std::min(view.nodes.size(), rows / 2);
  const std::size_t keys = std::min(view.all.by_key.size(), (rows - shown) / 2);
  out.data("\x1b[H\x1b[J");
  out.line(fmt::format("clients: {:.0f} requests/s, read {}/s, write {}/s   {}\n", view.all.of_clients().all,
                       rate_size(view.all.read), rate_size(view.all.written),
                       out.colored(Output::Color::faint, "Ctrl-C ends")));
  Table table({"node", "role", ">requests/s", ">p99 ms", ">read/s", ">write/s"});
  for (const auto& [node, rates] : std::span(view.nodes).first(shown)) {
    if (!rates) {
      table.add({out.name(node.name), node.role, "no figures", "", "", ""});
      continue;
    }
    const bus::Rates::Requests served = rates->of_clients();
    table.add({out.name(node.name), node.role, fmt::format("{:.1f}", served.all),
               fmt::format("{:.2f}", quantile_ms(served, 0.99)), rate_size(rates->read), rate_size(rates->written)});
  }
  table.print(out);
  print_omitted(out, view.nodes.size() - shown);
  if (keys > 0) print_busiest_keys(out, view.all, keys);
  print_kinds(out, view.all, rows - shown - keys);
}

Task<> pause_top(Filesystem& filesystem, Duration time) { co_await filesystem.executor().sleep(time); }

Result<int> run_top(Session& session, const Arguments& arguments) {
  Output& out = session.out();
  Result<std::uint64_t> count = arguments.number("count", out.to_terminal() ? UINT64_MAX : 1, 1, UINT32_MAX);
  if (!count) return fail(std::move(count));
  Result<Duration> every = parse_duration(arguments.value("every", "1s"));
  if (!every) return fail(std::move(every));
  if (*every < 100ms || *every > 1h) return fail(Code::invalid_argument, "--every must be from 100ms to 1h");
  session.end_when_unread();
  auto nodes = session.run<std::vector<ClusterNode>>(list_nodes);
  if (!nodes) return fail(std::move(nodes));
  CountsByNode before;
  std::set<bus::Address> missed;
  Result<TopView> view = sample_nodes(session, *nodes, before);
  for (std::uint64_t shown = 0; view && shown < *count; ++shown) {
    Result<> paused = session.run<void>([&](Filesystem& filesystem) { return pause_top(filesystem, *every); });
    view = paused ? sample_nodes(session, *nodes, before) : fail(std::move(paused));
    if (!view) break;
    if (out.json()) {
      out.object(top_json(*view));
    } else if (out.to_terminal()) {
      draw_top(out, *view);
    } else {
      for (const auto& [node, rates] : view->nodes) {
        if (!rates && missed.insert(node.address).second)
          session.warn(node.name + " is not counted: it does not answer");
      }
      print_kinds(out, view->all, SIZE_MAX);
    }
    if (Result<> flushed = out.flush(); !flushed) return fail(std::move(flushed));
  }
  if (!view && !interrupted()) return fail(std::move(view));
  return kOk;
}

}  // namespace

const Command kTop{
    .name = "top",
    .group = "Monitoring",
    .usage = "[-n COUNT] [--every TIME]",
    .summary = "show live request rates and latencies",
    .help =
        "The table of nodes counts client requests, and a write counts at its primary.\n"
        "The table of keys shows which clients cause the load, summed over all nodes.\n"
        "The table of request kinds also includes requests between nodes. In a pipe, the\n"
        "command prints the table of request kinds once; --json prints all three.\n"
        "Example: top --every 5s",
    .options = {{'n', "count", "COUNT", "exit after COUNT updates"},
                {0, "every", "TIME", "interval between updates (default 1s)"}},
    .run = run_top,
};

}  // namespace gfs::cli
