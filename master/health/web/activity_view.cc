#include "master/health/web/activity_view.h"

#include <utility>

#include "bus/monitoring/status_json.h"
#include "master/log/monitoring/cluster_metrics.h"

namespace gfs::master {

namespace {

using ActivityJson = nlohmann::ordered_json;

constexpr std::size_t kActivityRowsMax = 50, kActivityTextMax = 200;
constexpr std::string_view kMirrorCursorPrefix = "mirror:";

class ActivityList {
 public:
  // Calls `make_row` only if the row may be shown.
  void add(bool problem, const std::function<ActivityJson()>& make_row) {
    ++total_;
    ActivityJson& rows = problem ? problems_ : others_;
    if (rows.size() < kActivityRowsMax) rows.emplace_back(make_row())["problem"] = problem;
  }

  ActivityJson json() const {
    ActivityJson rows = problems_;
    for (const ActivityJson& row : others_) {
      if (rows.size() < kActivityRowsMax) rows.push_back(row);
    }
    return {{"total", total_}, {"rows", std::move(rows)}};
  }

 private:
  ActivityJson problems_ = ActivityJson::array(), others_ = ActivityJson::array();
  std::size_t total_ = 0;
};

std::string text_if(bool visible, const std::string& text) {
  if (!visible) return {};
  return text.size() <= kActivityTextMax ? text : text.substr(0, kActivityTextMax) + "…";
}

Task<ActivityList> mount_rows(ActivitySources sources, bool reads) {
  ActivityList list;
  for (bus::ListMounts ask;;) {
    const bus::ListMounts::Reply page = co_await sources.mounts.list(ask, {});
    for (const bus::ListMounts::Mount& one : page.mounts) {
      ask.after = one.mount;
      list.add(std::cmp_greater(one.silent_ms, bus::MountOpen::kLeaseMs), [&]() -> ActivityJson {
        return {{"host", text_if(reads, one.host)},      {"mountpoint", text_if(reads, one.mountpoint)},
                {"path", text_if(reads, one.path)},      {"silent_ms", one.silent_ms},
                {"open_files", one.counters.open_files}, {"unsent_bytes", one.counters.unsent_bytes},
                {"errors", one.counters.errors}};
      });
    }
    if (!page.more) co_return list;
  }
}

ActivityList gateway_rows(const GatewayReports& gateways, bool reads) {
  ActivityList list;
  for (const GatewayReports::Gateway& one : gateways.list()) {
    list.add(to_ms(one.silent) > 2 * bus::ReportGateway::kEveryMs, [&]() -> ActivityJson {
      return {{"address", one.report.address},      {"root", text_if(reads, one.report.root)},
              {"silent_ms", to_ms(one.silent)},     {"requests", one.report.requests},
              {"errors", one.report.server_errors}, {"received_bytes", one.report.bytes_received},
              {"sent_bytes", one.report.bytes_sent}};
    });
  }
  return list;
}

ActivityList key_rows(const bus::Rates::Keys& keys, bool reads) {
  ActivityList list;
  for (const auto& [name, load] : keys) {
    list.add(false, [&]() -> ActivityJson {
      return {{"name", name.empty() ? "(no key)" : text_if(reads, name)},
              {"rate", load.requests},
              {"received", load.received},
              {"sent", load.sent}};
    });
  }
  return list;
}

ActivityList schedule_rows(const bus::ListSnapshotSchedules::Reply& all, bool reads) {
  ActivityList list;
  for (const bus::ListSnapshotSchedules::Schedule& one : all.schedules) {
    list.add(!one.error.empty(), [&]() -> ActivityJson {
      return {{"path", text_if(reads, one.path)}, {"every_ms", one.every_ms},   {"keep", one.keep},
              {"snapshots", one.snapshots},       {"due_in_ms", one.due_in_ms}, {"why", text_if(reads, one.error)}};
    });
  }
  return list;
}

ActivityList group_rows(const std::vector<bus::ListGroups::Group>& groups, const WorkRecords& work, bool reads) {
  ActivityList list;
  std::size_t position = 0;
  for (const bus::ListGroups::Group& one : groups) {
    const bool named = reads || (!one.path.empty() && ++position <= kGroupsWithSeries);
    const bool lacks_workers = one.consumers == 0 && one.backlog + one.under_way > 0 && one.oldest_ms >= 60'000;
    const WorkSubject group = WorkSubject::group(one.inode, one.name);
    const bool died = work.alarms().contains({WorkAlarm::Kind::died, group});
    const bool is_behind = one.stalled_ms > 0 || work.alarms().contains({WorkAlarm::Kind::behind, group});
    list.add(is_behind || died || one.dead > 0 || lacks_workers, [&]() -> ActivityJson {
      return {{"name", text_if(named, one.name)},
              {"path", text_if(named, one.path)},
              {"of_directory", one.of_directory},
              {"backlog", one.backlog},
              {"under_way", one.under_way},
              {"oldest_ms", one.oldest_ms},
              {"retries", one.retries},
              {"consumers", one.consumers},
              {"stalled_ms", one.stalled_ms},
              {"dead", one.dead},
              {"settling", one.settling},
              {"left_out", one.unclosed + one.appended},
              {"died", died}};
    });
  }
  return list;
}

// A mirror reports in the note of its cursor. Any client can write a note, so its fields may have any type and content.
void add_mirror_row(ActivityList& list, const bus::ListCursors::Cursor& cursor, bool named, bool reads, WallMs now) {
  const ActivityJson note = ActivityJson::parse(cursor.note, nullptr, false);
  const auto text = [&note](const char* field) {
    return note.contains(field) && note[field].is_string() ? note[field].get<std::string>() : std::string();
  };
  const auto number = [&note](const char* field) {
    return note.contains(field) && note[field].is_number_integer() ? note[field].get<std::int64_t>() : 0;
  };
  std::string state = text("state");
  const bool overdue = cursor.due_ms > 0 && cursor.behind_ms > cursor.due_ms;
  // A mirror that was stopped leaves its last report behind. `mirror ls` has the same rule.
  if (overdue && state != "refused" && !text("id").empty() &&
      (state == "ok" || number("reported_ms") < now - cursor.due_ms))
    state = "silent";
  list.add(overdue || !text("warning").empty() || (state != "ok" && state != "copying"), [&]() -> ActivityJson {
    return {{"name", text_if(named, cursor.name.substr(kMirrorCursorPrefix.size()))},
            {"source", text_if(reads, text("source"))},
            {"target", text_if(reads, text("target"))},
            {"state", text_if(true, state)},
            {"behind_ms", cursor.due_ms > 0 ? ActivityJson(cursor.behind_ms) : ActivityJson()},
            {"waiting", number("waiting")},
            {"warning", text_if(reads, text("warning"))},
            {"why", text_if(reads, text("why"))}};
  });
}

ActivityJson cursor_lists(const bus::ListCursors::Reply& all, bool reads, WallMs now) {
  ActivityList mirrors, cursors;
  std::size_t position = 0;
  for (const bus::ListCursors::Cursor& one : all.cursors) {
    const bool named = reads || ++position <= kCursorsWithSeries;
    if (one.name.starts_with(kMirrorCursorPrefix)) {
      add_mirror_row(mirrors, one, named, reads, now);
      continue;
    }
    cursors.add(one.lapsed || one.behind_ms > one.due_ms || one.failing || one.overdue, [&]() -> ActivityJson {
      return {{"name", text_if(named, one.name)},
              {"path", text_if(reads, one.path)},
              {"lag", all.last.index - std::min(all.last.index, one.at.index)},
              {"waiting", one.waiting},
              {"oldest_ms", one.oldest_ms},
              {"failing", one.failing},
              {"moved_ms", one.moved_ms},
              {"lapsed", one.lapsed}};
    });
  }
  return {{"mirrors", mirrors.json()}, {"cursors", cursors.json()}};
}

}  // namespace

Task<std::string> activity_view(ActivitySources sources, bus::Rates::Keys keys, bus::Caller viewer, WallMs now) {
  const bool reads = viewer.role != bus::kMetrics;
  ActivityJson json = cursor_lists(co_await sources.events.list_cursors({.with_lags = true}, viewer), reads, now);
  if (viewer.sender->path.empty()) {
    json["mounts"] = (co_await mount_rows(sources, reads)).json();
    json["gateways"] = gateway_rows(sources.gateways, reads).json();
    json["schedules"] = schedule_rows(co_await sources.schedules.list({}, {}), reads).json();
    json["keys"] = key_rows(keys, reads).json();
    json["groups"] = group_rows(sources.groups.list(), sources.work, reads).json();
  }
  co_return bus::json_line(json);
}

}  // namespace gfs::master
