// What the declaration of an op consists of.
//
// An op is a struct with `traits` and GFS_FIELDS. It carries everything that it depends on and that is not state, such as
// the servers that were chosen, so the same ops give the same state on every machine and at every replay. These functions
// are declared beside it. Only apply_op() is required.
//
//   Decision apply_op(StateUpdate&, const Op&)                   changes the state, or refuses and changes nothing
//   Result<> precheck(const MasterState&, const Op&)             refuses an op that is not worth a log entry
//   std::optional<Decision> already_done(const MasterState&, const Op&)   answers an op that would change nothing
//   void remember(EventBuilder&, const Op&)                      saves what its events need of the earlier state
//   void report(EventBuilder&, const Op&, const Decision&)       adds its events, other than those of file_events.h
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/id.h"
#include "base/result.h"
#include "base/time.h"
#include "bus/codec/fields.h"
#include "bus/messages/types.h"

namespace gfs::master {

class EventBuilder;
class MasterState;
class StateUpdate;
struct Decision;

struct OpTraits {
  std::string_view name;  // in `log dump` and in metrics
};

}  // namespace gfs::master
