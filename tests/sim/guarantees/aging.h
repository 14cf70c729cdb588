// The procedure `aging`: a site deletes as much as it writes for many trash periods, while machines reboot.
//
// `growth`: after the warm-up, no table of the master, no count of files on a disk and no disk usage keeps growing.
// `health`: the site becomes healthy after each reboot without a command.
#pragma once

#include "tests/sim/guarantees/feature.h"
#include "tests/sim/guarantees/stage.h"

namespace gfs::sim::guarantees {

// Each period lasts Plan::faulty.
inline constexpr int kAgingPeriods = 36;

// Returns the measured sizes as text.
Task<std::string> age_site(Stage& stage);

// The same programs and policies, for as long as the other features run. Those keep growing, so sizes are not judged.
std::unique_ptr<Feature> aging_programs(Stage& stage);

}  // namespace gfs::sim::guarantees
