#include "bus/monitoring/node_service.h"

#include "base/log.h"
#include "base/trace/tracer.h"

namespace gfs::bus {

namespace {

constexpr std::size_t kSpansInAnswer = 500;

}  // namespace

NodeService::NodeService(Endpoint& endpoint, Report report, AddBytes add_bytes)
    : endpoint_(endpoint),
      report_(std::move(report)),
      add_bytes_(std::move(add_bytes)),
      begun_(endpoint.executor().now()) {}

void NodeService::serve() {
  endpoint_.on_usage([this](const Identity* sender, const Endpoint::Usage& usage) {
    usage_.add(sender != nullptr ? sender->name : std::string_view(), usage, endpoint_.executor().now());
  });
  endpoint_.serve<&NodeService::counts>(*this);
  endpoint_.serve<&NodeService::spans>(*this);
  endpoint_.serve<&NodeService::report>(*this);
  endpoint_.serve<&NodeService::log_level>(*this);
}

Task<AskCounts::Reply> NodeService::counts(AskCounts, Caller) {
  AskCounts::Reply reply;
  reply.run = begun_.time_since_epoch() / 1us;
  reply.counted_ms = to_ms(endpoint_.executor().now() - begun_);
  for (const auto& [kind, served] : endpoint_.served()) {
    Latencies all = served.ok;
    all += served.refused;
    all += served.failed;
    if (all.count() == 0 || kind == AskCounts::kind) continue;
    reply.requests.push_back(
        {kind, served.of_clients, served.failed.count(), {all.counts().begin(), all.counts().end()}});
  }
  reply.keys = usage_.report(endpoint_.executor().now());
  if (add_bytes_) add_bytes_(reply);
  co_return reply;
}

Task<TakeSpans::Reply> NodeService::spans(TakeSpans ask, Caller) {
  const std::optional<trace::TraceId> id = trace::TraceId::parse(ask.trace);
  if (!id) co_return fail(Code::invalid_argument, "the id of a trace has 16 or 32 hex digits");
  trace::Tracer* tracer = trace::Tracer::here();
  if (tracer == nullptr) co_return TakeSpans::Reply{false, Bytes::of("[]")};
  const std::vector<trace::Record> records = tracer->take_inspected(*id, kSpansInAnswer);
  co_return TakeSpans::Reply{records.size() == kSpansInAnswer,
                             Bytes::of(trace::zipkin_json(records, tracer->origin()))};
}

Task<AskReport::Reply> NodeService::report(AskReport ask, Caller) {
  if (!report_) co_await fail(Code::refused, "this node runs inside another program");
  std::string text = co_await report_(std::move(ask.part));
  co_return AskReport::Reply{endpoint_.program(), Bytes::of(std::move(text))};
}

Task<SetLogLevel::Reply> NodeService::log_level(SetLogLevel ask, Caller caller) {
  if (!ask.level.empty()) {
    const log::Level level = co_await log::parse_level(ask.level);
    log::set_level(std::min(level, log::Level::info));  // this line is written at any level
    log::info("log_level_set", {{"level", ask.level}, {"by", caller.sender ? caller.sender->name : "a client"}});
    log::set_level(level);
  }
  co_return SetLogLevel::Reply{std::string(log::name_of(log::level()))};
}

}  // namespace gfs::bus
