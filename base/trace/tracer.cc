#include "base/trace/tracer.h"

#include "base/monitoring/latencies.h"

namespace gfs::trace {

namespace {

constinit thread_local Tracer* tracer_of_thread = nullptr;

}  // namespace

Tracer::Tracer(Executor& executor, std::uint64_t seed, Origin origin, const Settings& settings,
               std::unique_ptr<Sink> sink)
    : executor_(executor),
      origin_(std::move(origin)),
      one_in_(settings.one_in),
      slow_(settings.slow),
      sink_(std::move(sink)),
      random_(seed),
      recent_(sink_ ? kRecentMax : 0) {
  CHECK(tracer_of_thread == nullptr, "a thread has one tracer");
  tracer_of_thread = this;
}

Tracer::~Tracer() { tracer_of_thread = nullptr; }

Tracer* Tracer::here() { return tracer_of_thread; }

std::vector<Record> Tracer::take_inspected(TraceId trace, std::size_t most) {
  std::vector<Record> taken;
  std::deque<Record> rest;
  for (Record& record : inspected_) {
    if (record.context.trace == trace && taken.size() < most) {
      taken.push_back(with_wall_time(std::move(record)));
    } else {
      rest.push_back(std::move(record));
    }
  }
  inspected_ = std::move(rest);
  return taken;
}

void Tracer::expire() {
  const Duration oldest = executor_.now().time_since_epoch() - kInspectedKept;
  while (!inspected_.empty() && inspected_.front().begun + inspected_.front().took < oldest) inspected_.pop_front();
}

Counts Tracer::counts() const {
  Counts counts = sink_ ? sink_->counts() : Counts();
  counts.dropped += dropped_;
  return counts;
}

Context Tracer::new_trace() {
  const bool sampled = one_in_ > 0 && random_.below(one_in_) == 0;
  return {{random_.next(), random_.next()}, 0, sampled ? Sampling::sampled : Sampling::if_bad};
}

Ref Tracer::begin(Context parent, std::string_view name, Kind kind) {
  if (free_.empty() && open_.size() == kOpenMax) {
    if (parent.sampling != Sampling::if_bad) ++dropped_;
    return {};
  }
  if (free_.empty()) {
    free_.push_back(static_cast<std::uint32_t>(open_.size()));
    open_.emplace_back();
  }
  if (++last_use_ == 0) last_use_ = 1;
  const Ref span{free_.back(), last_use_};
  free_.pop_back();
  open_[span.slot].use = span.use;
  // Assign field by field, so that the strings reuse their buffers.
  Record& record = open_[span.slot].record;
  record.context = {parent.trace, std::max<std::uint64_t>(random_.next(), 1), parent.sampling};
  record.parent = parent.span;
  record.kind = kind;
  record.bytes = 0;
  record.name = name;
  record.peer.clear();
  record.begun = executor_.now().time_since_epoch();
  return span;
}

Record* Tracer::find(Ref span) {
  return span.slot < open_.size() && open_[span.slot].use == span.use ? &open_[span.slot].record : nullptr;
}

void Tracer::end(Ref span, Code code) {
  Record& record = open_[span.slot].record;
  record.took = executor_.now().time_since_epoch() - record.begun;
  record.code = code;
  if (record.context.sampling == Sampling::inspected) {
    if (inspected_.size() == kInspectedMax) inspected_.pop_front();
    inspected_.push_back(record);
  }
  if (sink_) {
    // Cancellation is not a failure: it is normal for the slower of two hedged reads.
    const bool bad = record.took >= slow_ || (code != Code::cancelled && is_fault(code));
    if (bad && record.context.sampling == Sampling::if_bad) keep(record.context.trace);
    if (record.context.sampling == Sampling::if_bad) {
      recent_[next_recent_++ % kRecentMax] = record;
    } else {
      sink_->take(with_wall_time(record));
    }
  }
  open_[span.slot].use = 0;
  free_.push_back(span.slot);
}

void Tracer::keep(TraceId trace) {
  const std::int64_t second = executor_.now().time_since_epoch() / 1s;
  if (std::exchange(kept_second_, second) != second) kept_ = 0;
  if (++kept_ > kKeptMax) {
    ++dropped_;
    return;
  }
  for (Slot& slot : open_) {
    Context& context = slot.record.context;
    if (context.trace == trace && context.sampling == Sampling::if_bad) context.sampling = Sampling::sampled;
  }
  for (Record& record : recent_) {
    if (record.context.trace == trace) sink_->take(with_wall_time(std::exchange(record, {})));
  }
}

Record Tracer::with_wall_time(Record record) const {
  record.begun += executor_.wall_ahead();
  return record;
}

}  // namespace gfs::trace
