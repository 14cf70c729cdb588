#include "tests/sim/environment/sim_cpu.h"

#include <algorithm>
#include <utility>

namespace gfs {

void SimCpu::handle(Queue& queue, std::size_t size, Callback done) {
  Duration cost = speed_.per_message;
  if (speed_.rate > 0) cost += Duration(size * std::nano::den / speed_.rate);
  queue.finish = std::max(queue.finish, served_) + cost;
  jobs_.emplace(queue.finish, Job{cost, std::move(done)});
  if (!busy_) start_next();
}

void SimCpu::start_next() {
  busy_ = !jobs_.empty();
  if (!busy_) return;
  auto job = jobs_.extract(jobs_.begin());
  const Duration cost = job.mapped().cost;
  served_ = std::max(served_, job.key() - cost);
  world_.after(cost, [this, job = std::move(job)] {
    job.mapped().done();
    start_next();
  });
}

}  // namespace gfs
