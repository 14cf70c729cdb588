#include "client_cli/cli/commands/monitoring/traced.h"

#include "base/trace/tracer.h"
#include "client_cli/cli/commands/monitoring/nodes.h"
#include "client_cli/cli/output/span_tree.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/server_choice.h"

namespace gfs::cli {

namespace {

constexpr std::size_t kFetchedSpansMax = 200'000;

struct FetchedTrace {
  // Returns false if the text is not a list of spans.
  bool add(std::string_view text) {
    Json more = Json::parse(text, nullptr, false);
    if (!more.is_array() || !std::ranges::all_of(more, is_span)) return false;
    for (Json& span : more) {
      if (span.value("kind", "") == "CLIENT" && span["tags"].contains("gfs.peer"))
        called.insert(span["tags"]["gfs.peer"]);
      spans.push_back(std::move(span));
    }
    return true;
  }

  std::string id;
  Json spans = Json::array();
  std::set<bus::Address> called;
  std::vector<std::string> warnings;
};

Task<> fetch_spans(Filesystem& filesystem, bus::Address node, FetchedTrace* fetched) {
  const bus::TakeSpans ask{fetched->id};
  for (std::size_t before = 0; before < fetched->spans.size() && before < kFetchedSpansMax;) {
    const bus::TakeSpans::Reply reply = co_await ask_node(filesystem, node, ask);
    before = fetched->spans.size();
    if (!fetched->add(reply.payload.view())) co_await fail(Code::malformed, "{} answered with something else", node);
    if (!reply.more) break;
  }
}

// Ends the trace, and fetches its spans from every node that an already fetched span has called.
Task<FetchedTrace> end_trace(Filesystem& filesystem, trace::Span root, Code code) {
  FetchedTrace fetched;
  fetched.id = trace::id_of(root.ref());
  root.end(code);
  trace::Tracer& tracer = *trace::Tracer::here();
  const trace::TraceId id = trace::TraceId::parse(fetched.id).value_or(trace::TraceId());
  const std::vector<trace::Record> own = tracer.take_inspected(id, SIZE_MAX);
  fetched.add(trace::zipkin_json(own, tracer.origin()));
  for (std::set<bus::Address> asked; asked != fetched.called;) {
    std::vector<Task<>> questions;
    for (const bus::Address& node : fetched.called) {
      if (asked.insert(node).second) questions.push_back(fetch_spans(filesystem, node, &fetched));
    }
    const std::vector<Result<>> answers = co_await all_of(std::move(questions));
    for (const Result<>& one : answers) {
      if (!one) fetched.warnings.push_back("spans are missing: " + one.error().message);
    }
  }
  if (fetched.spans.size() >= trace::Tracer::kInspectedMax)
    fetched.warnings.push_back(fmt::format("a process keeps only its last {} spans", trace::Tracer::kInspectedMax));
  co_return fetched;
}

Json with_names(Json spans, const ServerNames& names) {
  for (Json& span : spans) {
    for (Json& tag : span["tags"]) tag = names.in(tag);
  }
  return spans;
}

}  // namespace

Result<int> run_traced(Session& session, std::string_view verb, const std::function<Result<int>()>& command) {
  session.begin_trace(verb);
  Result<int> code = command();
  trace::Span root = session.take_trace();
  if (!root) return code;  // it did not use the cluster
  const Result<FetchedTrace> fetched = session.run_to_end<FetchedTrace>([&](Filesystem& filesystem) {
    return end_trace(filesystem, std::move(root), code ? Code::ok : code.error().code);
  });
  if (!fetched) return code;
  Output& out = session.out();
  if (Result<> flushed = out.flush(); code && !flushed) code = fail(std::move(flushed));
  for (const std::string& warning : fetched->warnings) session.warn(warning);
  if (out.json()) {
    out.error(json_text({{"v", 1}, {"trace", fetched->id}, {"spans", fetched->spans}}));
  } else {
    // After a failure the master may not answer.
    const Json spans = with_names(fetched->spans, code == kOk ? ServerNames(session) : ServerNames());
    out.raw_error(fmt::format("trace {}: {} spans\n{}", fetched->id, spans.size(), span_tree(spans)));
  }
  return code;
}

}  // namespace gfs::cli
