#include "client_cli/cli/output/span_tree.h"

#include <map>

#include "base/units.h"

namespace gfs::cli {

namespace {

constexpr std::size_t kAlikeShown = 4, kTreeDepthMax = 32;
constexpr std::int64_t kMicrosecondsMax = std::int64_t{1} << 55;

struct TreeSpan {
  std::string id, name, kind, node, peer, code, bytes;
  std::int64_t begun = 0, took = 0;  // microseconds
  bool failed = false;
};

class SpanTree {
 public:
  explicit SpanTree(const Json& spans) {
    for (const Json& one : spans) {
      const Json& tags = one["tags"];
      children_[one.value("parentId", "")].push_back({one["id"], one["name"], one.value("kind", ""),
                                                      tags.value("gfs.node", ""), tags.value("gfs.peer", ""),
                                                      tags.value("gfs.code", ""), tags.value("gfs.bytes", ""),
                                                      one["timestamp"], one["duration"], tags.contains("error")});
    }
  }

  std::string draw() && {
    text_ = fmt::format("{:>9} {:>9} {:>9}  step\n", "at ms", "took ms", "there ms");
    for (const TreeSpan& root : take_children("")) draw(root, -root.begun, 0);
    return std::move(text_);
  }

 private:
  static std::string ms(std::int64_t time) { return fmt::format("{:.2f}", static_cast<double>(time) / 1000); }

  // Returns the children by start time. An operation that consists of one call to a master is shown as that call.
  std::vector<TreeSpan> take_children(const std::string& id) {
    std::vector<TreeSpan> children = std::exchange(children_[id], {});
    for (TreeSpan& one : children) {
      if (one.name == "metadata" && children_[one.id].size() == 1) one = std::exchange(children_[one.id], {}).front();
    }
    std::ranges::sort(children, {}, &TreeSpan::begun);
    return children;
  }

  // `shift` converts the clock of the span's node to the time since the root span started.
  void draw(const TreeSpan& span, std::int64_t shift, std::size_t depth) {
    const std::int64_t at = span.begun + shift;
    std::vector<TreeSpan> children = take_children(span.id);
    std::string there, where = span.peer;
    if (!span.kind.empty() && children.size() == 1) {
      const TreeSpan served = children.front();
      there = ms(served.took);
      if (where.empty()) where = served.node;
      const std::int64_t after = served.begun - span.begun, spare = std::max<std::int64_t>(span.took - served.took, 0);
      // A push may be handled after its sender's span has ended, so only an implausible time indicates clock skew.
      const std::int64_t latest = span.kind == "CLIENT" ? spare : 1'000'000;
      if (after < 0 || after > latest) shift += spare / 2 - after;
      children = take_children(served.id);
    }
    std::string step = span.name;
    if (!where.empty()) step += " > " + where.substr(where.starts_with("tcp://") ? 6 : 0);
    if (const Result<std::uint64_t> bytes = parse_size(span.bytes)) step += ", " + format_size(*bytes);
    // Servers routinely look for files that need not exist.
    const bool routine = !span.failed && span.name.starts_with("disk.") && span.code == name_of(Code::not_found);
    if (!span.code.empty() && !routine) step += fmt::format(" ({}{})", span.failed ? "FAILED: " : "", span.code);
    add_line({ms(at), ms(span.took), there}, depth, step);
    if (depth < kTreeDepthMax) draw_all(children, shift, depth + 1);
  }

  void draw_all(const std::vector<TreeSpan>& spans, std::int64_t shift, std::size_t depth) {
    struct Alike {
      std::size_t count = 0, shown = 0, hidden = 0;
      std::int64_t hidden_time = 0;
      const TreeSpan* slowest = nullptr;
    };
    std::map<std::string, Alike> by_name;
    for (const TreeSpan& one : spans) {
      Alike& alike = by_name[one.name];
      ++alike.count;
      if (alike.slowest == nullptr || one.took > alike.slowest->took) alike.slowest = &one;
    }
    for (const TreeSpan& one : spans) {
      Alike& alike = by_name[one.name];
      const bool tells = alike.shown == 0 || &one == alike.slowest || (one.failed && alike.shown < kAlikeShown);
      if (tells || alike.count <= kAlikeShown) {
        ++alike.shown;
        draw(one, shift, depth);
      } else {
        ++alike.hidden;
        alike.hidden_time = std::min(alike.hidden_time + one.took, kMicrosecondsMax);
      }
      if (alike.hidden == 0 || alike.shown + alike.hidden < alike.count) continue;
      const std::int64_t mean = alike.hidden_time / static_cast<std::int64_t>(alike.hidden);
      add_line({}, depth, fmt::format("{}: {} more, {} ms on average", one.name, alike.hidden, ms(mean)));
    }
  }

  void add_line(const std::array<std::string, 3>& times, std::size_t depth, std::string_view step) {
    text_ +=
        fmt::format("{:>9}  {}{}\n", fmt::join(times, " "), std::string(2 * depth, ' '), escape_for_terminal(step));
  }

  std::map<std::string, std::vector<TreeSpan>> children_;  // by the parent's id
  std::string text_;
};

}  // namespace

bool is_span(const Json& json) {
  const auto is_text = [&json](const char* name) { return json.contains(name) && json[name].is_string(); };
  const auto is_time = [&json](const char* name) {
    return json.contains(name) && json[name].is_number_unsigned() && json[name].get<std::uint64_t>() < kMicrosecondsMax;
  };
  return is_text("id") && is_text("name") && is_time("timestamp") && is_time("duration") &&
         json.value("parentId", Json("")).is_string() && json.value("kind", Json("")).is_string() &&
         json.contains("tags") && json["tags"].is_object() && std::ranges::all_of(json["tags"], &Json::is_string);
}

std::string span_tree(const Json& spans) { return SpanTree(spans).draw(); }

}  // namespace gfs::cli
