#include "client_cli/cli/commands/files/lifetime_policy.h"

#include <algorithm>
#include <ranges>

#include "base/units.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/file_json.h"
#include "client_cli/cli/session/request_option.h"
#include "client_cli/cli/transfer/remote_tree.h"
#include "client_cli/client/cluster/pages.h"

namespace gfs::cli {

namespace {

constexpr int kPagesSearchedForLogs = 10;

struct LifetimeOption {
  std::string_view name;
  std::string_view unlimited;  // the value that keeps everything
  bool refuses_ambiguous;
};
constexpr LifetimeOption kKeepOption{"keep", "all", false}, kExpireOption{"expire", "off", true};

struct Lifetime {
  std::int64_t age_ms = 0;
  std::uint64_t bytes = 0;
  bool inherit = false;
  bool has_limit() const { return age_ms > 0 || bytes > 0; }
};

// Also takes "30 days" and "1y".
Result<Duration> parse_age(const std::string& text) {
  using Word = std::pair<std::string_view, std::string_view>;
  const std::size_t end = std::min(text.find_first_not_of("0123456789. "), text.size());
  std::string_view unit = std::string_view(text).substr(end);
  if (unit.ends_with('s')) unit.remove_suffix(1);
  for (const auto& [word, letters] : {Word{"minute", "min"}, Word{"hour", "h"}, Word{"day", "d"}, Word{"week", "w"}}) {
    if (unit == word) return parse_duration(text.substr(0, end).append(letters));
  }
  const Result<Duration> days = parse_duration(text.substr(0, end) + "d");
  if ((unit == "y" || unit == "year") && days && *days <= 100 * 24h) return 365 * *days;
  return parse_duration(text);
}

// "7d", "10GiB", or both with a comma between them. A number alone is refused: "7" would be 7 bytes, and nearly
// everything would go.
Result<Lifetime> lifetime_of(const Arguments& arguments, const LifetimeOption& option) {
  const std::string text = arguments.value(option.name), shown = escape_for_terminal(text.substr(0, 100));
  Lifetime lifetime{.inherit = text == "inherit"};
  if (lifetime.inherit || text == option.unlimited) return lifetime;
  for (std::size_t at = 0; at <= text.size();) {
    const std::size_t comma = std::min(text.find(',', at), text.size());
    const std::string part = text.substr(at, comma - at);
    at = comma + (text.compare(comma, 2, ", ") == 0 ? 2 : 1);
    if (!part.empty() && std::ranges::all_of(part, [](char c) { return c >= '0' && c <= '9'; })) {
      return fail(Code::invalid_argument, "--{} {}: the unit is missing: 7d for a time, 10GiB for a size, or {}",
                  option.name, shown, option.unlimited);
    }
    const Result<Duration> age = parse_age(part);
    const Result<std::uint64_t> size = parse_size(part);
    if (option.refuses_ambiguous && size && part.find_last_of("mM") == part.size() - 1) {
      return fail(Code::invalid_argument,
                  "--{} {}: m is ambiguous: write min for minutes, MiB for a size, or days, as in "
                  "180d, for months",
                  option.name, shown);
    }
    if (age && lifetime.age_ms == 0 && to_ms(*age) > 0) {
      lifetime.age_ms = to_ms(*age);
    } else if (size && lifetime.bytes == 0 && *size > 0) {
      lifetime.bytes = *size;
    } else {
      return fail(Code::invalid_argument, "--{} {}: must be a time as 7d, a size as 10GiB, both as 7d,10GiB, or {}",
                  option.name, shown, option.unlimited);
    }
  }
  return lifetime;
}

// "500m" is a time and "6M" is a size, but either could have been meant as the other.
void explain_units(Session& session, const std::string& text) {
  for (const auto range : std::views::split(text, ',')) {
    const std::string_view part(range);
    const std::string_view number = part.substr(0, part.find_first_not_of("0123456789."));
    const std::string_view unit = part.substr(part.find_first_not_of(' ', number.size()));
    if (unit == "m") {
      session.warn(fmt::format("--keep {0} was read as {1} minutes. Write {1}min for a time, or {1}MiB for a size",
                               part, number));
    } else if (unit == "M") {
      session.warn(fmt::format(
          "--keep {0} was read as {1} MiB. Write {1}MiB for a size, or days, as in 180d, for months", part, number));
    }
  }
}

// Whether there are files, and none of the first ones has been appended to.
Task<bool> has_only_whole_files(Filesystem& filesystem, FileInfo top) {
  if (top.type != FileType::directory) co_return top.size > 0 && !top.appends;
  bool has_files = false;
  client::Pages<bus::ListTree::Reply> pages(std::bind_front(&Filesystem::tree_page, &filesystem, top.path));
  for (int page = 0; page < kPagesSearchedForLogs && pages.more(); ++page) {
    for (const bus::ListTree::Entry& entry : co_await pages.next()) {
      if (entry.info.appends) co_return false;
      has_files = has_files || entry.info.type == FileType::file;
    }
  }
  co_return has_files;
}

std::string describe_expiry(const bus::SetExpiry::Reply& reply, bool dry_run) {
  return fmt::format("{} of {} {} {} removed ({} of {}){}", reply.due_files, reply.files,
                     reply.files == 1 ? "file" : "files", dry_run ? "would be" : "will be",
                     format_size(reply.due_bytes), format_size(reply.bytes),
                     reply.due_files > 0 ? ", each as soon as it is not in use" : "");
}

}  // namespace

Result<int> set_keep(Session& session, const Arguments& arguments) {
  Result<Lifetime> keep = lifetime_of(arguments, kKeepOption);
  if (!keep) return fail(std::move(keep));
  Result<std::string> path = followed_path(session, arguments[0], true);
  if (!path) return fail(std::move(path));
  const bus::SetRetention ask{*path, keep->age_ms, keep->bytes, keep->inherit};
  auto set = [ask](Filesystem& filesystem) { return filesystem.set_retention(ask); };
  Result<FileInfo> done = mutate<FileInfo>(session, arguments, 1, set);
  if (!done) return fail(std::move(done));
  explain_units(session, arguments.value("keep"));
  auto search = [top = *done](Filesystem& filesystem) { return has_only_whole_files(filesystem, top); };
  if (keep->has_limit() && session.run<bool>(search) == true) {
    session.warn(
        fmt::format("--keep applies only to appended files, and none was found at {}. To remove old whole files, "
                    "use --expire",
                    escape_for_terminal(*path)));
  }
  Json json{{"path", *path}};
  if (done->type == FileType::file) {
    json = file_json(*done);
    json["ack"] = ack_text(done->ack);
  }
  print_mutation(session, arguments, std::move(json));
  return kOk;
}

Result<int> set_expiry(Session& session, const Arguments& arguments) {
  Result<Lifetime> limits = lifetime_of(arguments, kExpireOption);
  if (!limits) return fail(std::move(limits));
  Result<std::string> path = followed_path(session, arguments[0], true);
  if (!path) return fail(std::move(path));
  const bus::SetExpiry ask{*path, limits->age_ms, limits->bytes, limits->inherit, arguments.has("dry-run")};
  auto set = [ask](Filesystem& filesystem) { return filesystem.set_expiry(ask); };
  Result<bus::SetExpiry::Reply> done = mutate<bus::SetExpiry::Reply>(session, arguments, 1, set);
  if (!done) return fail(std::move(done));
  Output& out = session.out();
  if (!out.json() && (ask.dry_run || (!out.quiet() && (limits->has_limit() || done->files > 0))))
    out.line(describe_expiry(*done, ask.dry_run));
  if (!out.json() && ask.dry_run && done->newest_due_ms > 0)
    out.line(fmt::format("they were last written between {} and {}", format_wall(done->oldest_due_ms),
                         format_wall(done->newest_due_ms)));
  print_mutation(session, arguments,
                 {{"path", *path},
                  {"dry_run", ask.dry_run},
                  {"files", done->files},
                  {"bytes", done->bytes},
                  {"due_files", done->due_files},
                  {"due_bytes", done->due_bytes},
                  {"oldest_due_ms", done->oldest_due_ms},
                  {"newest_due_ms", done->newest_due_ms}});
  return kOk;
}

}  // namespace gfs::cli
