#include "master/cluster/space/first_counts.h"

namespace gfs::master {

Task<> complete_first_counts(Executor* executor, ChunkCensus* census, SpaceOutlook* outlook) {
  while (census->is_behind() || !outlook->has_counted()) {
    if (census->is_behind()) census->advance(executor->now());
    if (!outlook->has_counted()) outlook->advance(executor->now());
    co_await executor->sleep(Duration::zero());
  }
}

}  // namespace gfs::master
