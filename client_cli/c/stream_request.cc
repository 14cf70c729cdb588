// Checks the arguments and options of a stream.
#include <ranges>

#include "client_cli/c/stream.h"
#include "client_cli/client/cluster/retry_policy.h"
#include "client_cli/client/events/selection.h"

namespace gfs::c {

namespace {

using Kind = StreamRequest::Kind;
using bus::GroupRules;
using std::chrono::milliseconds;

Result<> read_watch(const gfs_stream_options& options, client::Subscription& to) {
  to.live = (options.flags & GFS_LIVE) != 0;
  if (to.live && (options.flags & GFS_TO_END) != 0)
    return fail(Code::invalid_argument, "a watch that ends after the existing events cannot have live events");
  if (options.start != nullptr) {
    if (Result<> start = client::parse_event_start(options.start, to.from, to.after); !start) return start;
  }
  for (const auto range : std::views::split(std::string_view(options.kinds == nullptr ? "" : options.kinds), ',')) {
    const std::string_view kind(range);
    if (Result<> known = client::check_event_kind(kind); !known) return known;
    to.filter.kinds.emplace_back(kind);
  }
  return {};
}

// The master checks the syntax of the patterns.
Result<> read_patterns(const char* const* list, std::size_t most, std::vector<std::string>& to) {
  for (; list != nullptr && *list != nullptr; ++list) {
    if (to.size() == most)
      return fail(Code::invalid_argument, "a group has at most {} patterns of each kind", GroupRules::kPatternsMax);
    if (to.emplace_back(*list).empty()) return fail(Code::invalid_argument, "a pattern must not be empty");
  }
  return {};
}

Result<> read_file_jobs(const gfs_stream_options& options, StreamRequest& to) {
  GroupRules& rules = to.group.rules;
  if (options.settle_ms != 0 &&
      (options.settle_ms < GroupRules::kSettleMinMs || options.settle_ms > GroupRules::kSettleMaxMs))
    return fail(Code::invalid_argument, "the settle time must be from a second to a day");
  rules.settle_ms = static_cast<std::uint32_t>(options.settle_ms);
  rules.ignore_case = (options.flags & GFS_IGNORE_CASE) != 0;
  to.group.remove = (options.flags & GFS_REMOVE_DONE) != 0;
  to.with_content = (options.flags & GFS_WITH_CONTENT) != 0;
  if (options.match != nullptr) to.group.match = options.match;
  if (Result<> read = read_patterns(options.exclude, GroupRules::kPatternsMax, rules.exclude); !read) return read;
  return read_patterns(options.matches, GroupRules::kPatternsMax - (to.group.match.empty() ? 0 : 1), rules.match);
}

Result<> read_queue(const gfs_stream_options& options, StreamRequest& to) {
  client::RetryRules& retries = to.retries;
  if (options.dead_letter != nullptr) {
    retries.dead_letter = options.dead_letter;
    retries.max_tries = options.max_tries > 0 ? options.max_tries : client::RetryRules::kDefaultTries;
  } else if (options.max_tries > 0) {
    return fail(Code::invalid_argument, "a limit of attempts needs a dead-letter file for the records that reach it");
  }
  if (Result<> read = read_file_jobs(options, to); !read) return read;
  if (options.start != nullptr) {
    to.group.from_now = options.start == std::string_view("now");
    if (!to.group.from_now && options.start != std::string_view("beginning"))
      return fail(Code::invalid_argument, R"(a group starts at "beginning" or "now", not at "{}")", options.start);
  }
  if (options.delay_ms > 0) retries.delay = milliseconds(options.delay_ms);
  retries.max_delay =
      options.max_delay_ms > 0 ? milliseconds(options.max_delay_ms) : std::max(retries.max_delay, retries.delay);
  if (retries.max_delay > 24h) return fail(Code::invalid_argument, "a delay must not be longer than a day");
  if (options.lease_ms > 0) to.group.lease = milliseconds(options.lease_ms);
  if (to.group.lease < 100ms || to.group.lease > 1h)
    return fail(Code::invalid_argument, "the lease must be from 100 ms to an hour");
  // The records that a dying consumer had fetched but not begun would count as tried.
  if (retries.max_tries == 1) to.group.records = 1;
  return {};
}

Result<> read_options(const void* given, StreamRequest& to) {
  gfs_stream_options options{};
  if (Result<> known = copy_options(given, &options, sizeof options); !known) return known;
  const int accepted = GFS_REPORT_OUTAGES |
                       (to.kind == Kind::consume ? GFS_IGNORE_CASE | GFS_REMOVE_DONE | GFS_WITH_CONTENT : GFS_TO_END) |
                       (to.kind == Kind::watch ? GFS_LIVE : GFS_WAIT_FOR_FILE | GFS_REPORT_UNFRAMED);
  if (Result<> known = check_flags(static_cast<int>(options.flags), accepted); !known) return known;
  if (options.reserved != 0) return fail(Code::invalid_argument, "the reserved field of the options must be 0");
  to.to_end = (options.flags & GFS_TO_END) != 0;
  to.waits_for_file = (options.flags & GFS_WAIT_FOR_FILE) != 0;
  to.reports_unframed = (options.flags & GFS_REPORT_UNFRAMED) != 0;
  to.waits_through_outages = (options.flags & (GFS_REPORT_OUTAGES | GFS_TO_END)) == 0;
  if (to.kind != Kind::watch && options.kinds != nullptr) return fail(Code::invalid_argument, "only a watch has kinds");
  if (to.kind == Kind::follow && options.start != nullptr)
    return fail(Code::invalid_argument, "only a watch or a consumer has a start");
  if (to.kind == Kind::consume) return read_queue(options, to);
  if (options.dead_letter != nullptr || options.match != nullptr || options.matches != nullptr ||
      options.exclude != nullptr ||
      (options.max_tries | options.delay_ms | options.max_delay_ms | options.lease_ms | options.settle_ms) != 0)
    return fail(Code::invalid_argument,
                "only a consumer has attempts, delays, a lease, patterns, a settle time and a dead-letter file");
  return read_watch(options, to.subscription);
}

Result<StreamRequest> request_of_split(const char* token) {
  if (token == nullptr) return fail(Code::invalid_argument, "token is missing");
  Result<client::Split> split = client::Split::parse(token);
  if (!split) return fail(std::move(split));
  return StreamRequest{.kind = Kind::split, .split = *std::move(split), .reports_unframed = true};
}

}  // namespace

bool StreamRequest::waits_after(const Error& error) const {
  if (!waits_through_outages || error.code == Code::cancelled) return false;
  return client::is_temporary(error.code) || client::master_may_recover(error.code);
}

Result<StreamRequest> request_of(const gfs_call& call) {
  if (call.what == GFS_CALL_READ_SPLIT) return request_of_split(call.path);
  const bool has_options = call.what >= GFS_CALL_FOLLOW_WITH;
  StreamRequest request;
  request.kind = static_cast<Kind>(call.what - (has_options ? GFS_CALL_FOLLOW_WITH : GFS_CALL_FOLLOW));
  if (request.kind != Kind::watch && call.path == nullptr) return fail(Code::invalid_argument, "path is missing");
  if (request.kind == Kind::consume && call.other == nullptr) return fail(Code::invalid_argument, "group is missing");
  if (call.path != nullptr) request.path = call.path;
  if (call.other != nullptr) request.group.group = request.subscription.cursor = call.other;
  request.offset = call.offset;
  if (!has_options) {
    request.retries.max_delay = request.retries.delay;
  } else if (Result<> read = read_options(call.from, request); !read) {
    return fail(std::move(read));
  }
  return request;
}

}  // namespace gfs::c
