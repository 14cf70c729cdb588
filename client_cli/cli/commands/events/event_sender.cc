#include "client_cli/cli/commands/events/event_sender.h"

#include "base/units.h"
#include "client_cli/client/events/event_json.h"

namespace gfs::cli {

namespace {

constexpr Duration kLiveDropMax = 10s;

// As `watch --json` prints it.
std::string event_as_json(const bus::Event& event) {
  Json whole{{"v", 1}};
  whole.update(with_raw_bytes(client::event_json(event)));
  return json_text(whole);
}

std::string failure_of(const Result<DeliveryOutcome>& outcome) {
  return outcome ? outcome->failure : outcome.error().message;
}

Task<> pause_for(Filesystem& filesystem, Duration pause) { co_await filesystem.executor().sleep(pause); }

Task<ClusterId> cluster_of(Filesystem& filesystem) { co_return filesystem.cluster(); }

}  // namespace

bool EventSender::skips(const bus::Event& event) const {
  return !retries_.dead_letter.empty() && event.path == retries_.dead_letter;
}

Result<> EventSender::send(const bus::Event& event, const std::function<void()>& before_pause) {
  Result<Delivery> delivery = delivery_of(event);
  if (!delivery) return fail(std::move(delivery));
  for (; !interrupted(); ++delivery->tries) {
    const Result<DeliveryOutcome> outcome = target_->deliver(*delivery);
    if (outcome && outcome->is_acknowledged()) {
      live_failures_ = 0;
      health_.note_success();
      return {};
    }
    if (interrupted()) break;  // the signal may be the reason for the failure
    if (outcome && retries_.is_last(delivery->tries) && set_aside(event, outcome->failure)) {
      health_.note_dead_letter();
      return {};
    }
    health_.note_failure(session_.executor().now());
    const Duration pause = retries_.delay_after(delivery->tries);
    session_.warn(fmt::format("event {}: {}; retrying in {}", event.position().text(), failure_of(outcome),
                              format_duration(pause)));
    before_pause();
    Result<> waited = session_.run<void>([pause](Filesystem& filesystem) { return pause_for(filesystem, pause); });
    if (!waited) return waited;
  }
  return fail(Code::cancelled, "interrupted");
}

Result<bool> EventSender::send_live(const bus::Event& event) {
  if (interrupted()) return fail(Code::cancelled, "interrupted");
  if (live_failures_ > 0 && session_.executor().now() < drops_live_until_) return false;
  const Result<Delivery> delivery = delivery_of(event);
  if (!delivery) return fail(Error(delivery.error()));
  const Result<DeliveryOutcome> outcome = target_->deliver(*delivery);
  if (outcome && outcome->is_acknowledged()) {
    live_failures_ = 0;
    return true;
  }
  if (++live_failures_ == 1 && !interrupted())
    session_.warn(failure_of(outcome) + "; live events are dropped until a delivery succeeds");
  drops_live_until_ = session_.executor().now() + std::min(retries_.delay_after(live_failures_), kLiveDropMax);
  return false;
}

Result<Delivery> EventSender::delivery_of(const bus::Event& event) {
  if (cluster_.nil()) {
    const Result<ClusterId> cluster = session_.run<ClusterId>(cluster_of);
    if (!cluster) return fail(Error(cluster.error()));
    cluster_ = *cluster;
  }
  const std::string job = job_id(event).text();
  return Delivery{.body = event_as_json(event) + "\n",
                  .id = event.is_live() ? event.identity() : job,
                  .cluster = cluster_,
                  .type = event.kind,
                  .path = event.path,
                  .topic = event.kind,
                  .time_ms = event.time_ms,
                  .variables = {{"GFS_JOB", job},
                                {"GFS_EVENT_KIND", event.kind},
                                {"GFS_EVENT_PATH", event.path},
                                {"GFS_EVENT_TARGET", event.target}}};
}

ClientId EventSender::job_id(const bus::Event& event) const {
  return client::job_id_of(fmt::format("{} {} {}", cluster_.text(), event.identity(), cursor_));
}

bool EventSender::set_aside(const bus::Event& event, std::string_view failure) {
  const std::string& path = retries_.dead_letter;
  const auto append = [&](Filesystem& filesystem) {
    return client::append_dead_letter(filesystem, path, job_id(event), Bytes::of(event_as_json(event)));
  };
  const Result<> appended = session_.run<void>(append);
  const std::string position = event.position().text();
  session_.warn(
      appended
          ? fmt::format("event {} failed {} times; it is in {} now: {}", position, retries_.max_tries, path, failure)
          : fmt::format("event {} could not be appended to {}: {}", position, path, appended.error().message));
  return appended.has_value();
}

}  // namespace gfs::cli
