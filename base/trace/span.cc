#include "base/trace/span.h"

#include "base/trace/tracer.h"

namespace gfs::trace {

namespace {

Record* open_record(Ref span) {
  return span.use == 0 || Tracer::here() == nullptr ? nullptr : Tracer::here()->find(span);
}

}  // namespace

Span Span::below_current(std::string_view name, Kind kind) {
  const Record* parent = open_record(current);
  return parent == nullptr ? Span() : Span(Tracer::here()->begin(parent->context, name, kind));
}

Span Span::operation(std::string_view name, Kind kind) {
  if (open_record(current) != nullptr) return below_current(name, kind);
  Tracer* tracer = Tracer::here();
  return tracer == nullptr || !tracer->exports() ? Span() : Span(tracer->begin(tracer->new_trace(), name, kind));
}

Span Span::inspected(std::string_view name) {
  Tracer* tracer = Tracer::here();
  if (tracer == nullptr) return {};
  Context root = tracer->new_trace();
  root.sampling = Sampling::inspected;
  return Span(tracer->begin(root, name, Kind::local));
}

Span Span::continued(std::string_view context, std::string_view name, Kind kind) {
  const std::optional<Context> parent = Tracer::here() == nullptr ? std::nullopt : Context::parse(context);
  return parent ? Span(Tracer::here()->begin(*parent, name, kind)) : Span();
}

void Span::describe(std::string_view peer, std::uint64_t bytes) {
  Record* record = open_record(ref_);
  if (record == nullptr) return;
  record->peer = peer;
  record->bytes = bytes;
}

std::string Span::context() const {
  const Record* record = open_record(ref_);
  return record == nullptr ? std::string() : record->context.text();
}

void Span::close(Code code) {
  const Ref span = std::exchange(ref_, {});
  if (open_record(span) != nullptr) Tracer::here()->end(span, code);
}

bool is_sampled(Ref span) {
  const Record* record = open_record(span);
  return record != nullptr && record->context.sampling != Sampling::if_bad;
}

std::string id_of(Ref span) {
  const Record* record = open_record(span);
  return record == nullptr ? std::string() : record->context.trace.text();
}

}  // namespace gfs::trace
