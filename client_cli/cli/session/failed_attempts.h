// Classifies the failed attempts of a call, which are the steps in Error::why. Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace gfs::cli {

// The server of such a step is named "master tcp://pi1:7500".
bool is_of_master(const Reason& attempt);
// The address in the name of the step's server; empty if there is none.
std::string address_of(const Reason& attempt);

// Whether the call failed because of the masters as a whole, and how.
enum class Outage : std::uint8_t { none, no_answer, no_leader, no_quorum, other_version };
Outage outage_of(const Error& error);

// Removes "KIND to ADDRESS: " from the start of an error of the bus.
std::string plain_reason(std::string_view text);

}  // namespace gfs::cli
