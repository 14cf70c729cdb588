// Moves back the consumer groups that an earlier version has left beyond the end of their files.
#pragma once

#include "master/files/queues/queue_service.h"

namespace gfs::master {

// Ends when there are no such groups. The leader runs it after LevelUpgrade.
Task<> recover_groups(Executor& executor, const MasterState& state, Journal& journal, QueueService& queues);

}  // namespace gfs::master
