// Inspections: the checkers of the site that have to send requests. Each reports its violations to the Site.
//
// One thread.
#pragma once

#include <string>
#include <vector>

#include "tests/sim/site/operator.h"

namespace gfs::sim {

// `health`: once nothing is broken, `status` and `master ls` show exactly the members, all caught up, and no problem.
Task<> check_whole(Operator& op);

// `health`: if `status` says that a master may fail, a put succeeds after `victim` has failed. If the health is OK, the
// victim's whole machine loses power. The victim is started again afterwards.
Task<> check_spare(Operator& op, Daemon& victim);

// `durability`: every acknowledged file has its name. With `contents`, every file is read.
Task<> check_files(Operator& op, bool contents);

// `cluster`: until `end`, the superseded masters acknowledge no change and serve no read. `marker` is a directory that
// was created in the new epoch. A master that passes a request on to the real leader does no harm.
Task<> check_superseded(Operator& op, std::vector<Daemon*> masters, std::string marker, Instant end);

// `keys`: a client with this key, which was revoked, is rejected by every master.
Task<> check_revoked(Operator& op, Account account);

// `keys`: a client that has seen the removal of this master does not accept it as a master.
Task<> check_not_trusted(Operator& op, Daemon& removed);

}  // namespace gfs::sim
