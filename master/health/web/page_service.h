// PageService: authorizes a request of the web page, and passes it to the view that it names.
//
//   token                        overview, history     activity               browse
//   metrics                      all                   the names in /metrics  no
//   reader, client or admin      all                   all                    all
//   the same, for a directory    the status only       its own cursors        that directory
//
// The token of a reader, client or admin is an unused invitation. Its holder could exchange it for a key, so the page
// grants nothing new, and no key's secret has to leave its file.
//
// Owned by Leadership; lives on its loop. Changes nothing.
#pragma once

#include "bus/messages/cluster/web_page.h"
#include "master/health/web/activity_view.h"
#include "master/health/web/browse_view.h"
#include "master/health/web/overview_service.h"

namespace gfs::master {

class PageService {
 public:
  struct Sources {
    OverviewService& overview;
    ActivitySources activity;
    BrowseSources browse;
    std::function<Result<>()> check_current;  // fails if this leader's names and keys may be out of date
  };

  PageService(Executor& executor, const MasterState& state, Sources sources)
      : executor_(executor), state_(state), from_(std::move(sources)) {}

  void serve(bus::Endpoint& endpoint) { endpoint.serve<&PageService::view>(*this); }

  Task<bus::ViewPage::Reply> view(bus::ViewPage ask, bus::Caller caller);

 private:
  // Returns a caller with the role kMetrics or kReader, and a sender. not_allowed.
  Result<bus::Caller> authorize(const bus::PublicKey& key) const;
  Task<std::string> render(bus::ViewPage ask);

  Executor& executor_;
  const MasterState& state_;
  const Sources from_;
};

}  // namespace gfs::master
