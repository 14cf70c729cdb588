// NodeService: serves the monitoring requests of every node: counters for `gfs-cli top` and the web page, spans for
// `--trace`, reports for `support`, and the logging level.
//
// Owned by the owner of the endpoint; lives on its loop.
#pragma once

#include <functional>

#include "bus/endpoint.h"
#include "bus/messages/monitoring.h"
#include "bus/monitoring/key_usage.h"

namespace gfs::bus {

class NodeService {
 public:
  using Report = std::function<Task<std::string>(std::string part)>;  // Monitor::report
  using AddBytes = std::function<void(AskCounts::Reply&)>;

  // `report` is empty if the node is embedded in another process.
  NodeService(Endpoint& endpoint, Report report, AddBytes add_bytes = {});
  void serve();

  Task<AskCounts::Reply> counts(AskCounts ask, Caller caller);
  Task<TakeSpans::Reply> spans(TakeSpans ask, Caller caller);
  Task<AskReport::Reply> report(AskReport ask, Caller caller);
  Task<SetLogLevel::Reply> log_level(SetLogLevel ask, Caller caller);

 private:
  Endpoint& endpoint_;
  const Report report_;
  const AddBytes add_bytes_;
  const Instant begun_;
  KeyUsage usage_;
};

}  // namespace gfs::bus
