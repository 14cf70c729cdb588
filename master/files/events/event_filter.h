// Compares events with what a subscriber wants (bus::EventFilter). Pure.
#pragma once

#include <string_view>

#include "base/result.h"
#include "bus/messages/events.h"

namespace gfs::master {

// The filter in the form that matches() needs: its path without trailing slashes. invalid_argument for a filter that
// can match nothing.
Result<bus::EventFilter> normal(bus::EventFilter filter);

// Whether a filter with these kinds selects `kind`.
bool matches_kind(const std::vector<std::string>& wanted, std::string_view kind);

// True for kinds of events that concern everything below their paths, too.
bool is_of_tree(std::string_view kind);

// What a key may see that reaches only this directory: events of moves over its border name the place inside alone.
void hide_outside(std::string_view directory, bus::Event& event);

// The begin of a log epoch passes every filter: every subscriber must learn of it.
bool matches(const bus::EventFilter& filter, const bus::Event& event);

}  // namespace gfs::master
