#include "master/files/services/tree_service.h"

#include "master/files/services/answers/risk_answers.h"
#include "master/files/services/answers/tree_answers.h"

namespace gfs::master {

void TreeService::serve(bus::Endpoint& endpoint) {
  executor_ = &endpoint.executor();
  endpoint.serve<&TreeService::list>(*this);
  endpoint.serve<&TreeService::list_usage>(*this);
  endpoint.serve<&TreeService::list_at_risk>(*this);
}

Task<bus::ListTree::Reply> TreeService::list(bus::ListTree ask, bus::Caller) { co_return co_await answer(state_, ask); }

Task<bus::ListUsage::Reply> TreeService::list_usage(bus::ListUsage ask, bus::Caller) {
  co_return co_await answer(state_, ask);
}

Task<bus::ListAtRisk::Reply> TreeService::list_at_risk(bus::ListAtRisk ask, bus::Caller) {
  census_.advance(executor_->now());  // servers may have registered since its last step
  if (!census_.has_all_reports())
    co_await fail(Code::unavailable, "some chunkservers have not reported their replicas yet");
  co_return co_await master::list_at_risk(state_, census_, ask);
}

}  // namespace gfs::master
