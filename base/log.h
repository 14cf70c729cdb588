// log: events with fields, on spdlog.  log::info("repair_ordered", {{"chunk", handle}, {"source", server}});
// prints  2026-11-24T02:00:00.123Z info event=repair_ordered chunk=... source=...   (values with spaces are quoted)
//
// info: what the cluster did. warn: unusual, but handled. error: an operator should look. Everything goes to stderr.
// A line of work that belongs to a trace ends with trace=ID. Safe on every thread.
#pragma once

#include <fmt/format.h>

#include <initializer_list>
#include <string>
#include <string_view>

#include "base/result.h"

namespace gfs::log {

enum class Level { debug, info, warn, error, off };

struct Field {
  template <class T>
  Field(std::string_view field, const T& content) : name(field), value(fmt::format("{}", content)) {}
  std::string_view name;
  std::string value;
};

// Default: info. Tests and the simulator, which has a trace of its own, use "off".
void set_level(Level level);
Level level();

std::string_view name_of(Level level);
// One that an operator may choose: any but "off". invalid_argument.
Result<Level> parse_level(std::string_view name);

void write(Level level, std::string_view event, std::initializer_list<Field> fields);

// At most one line per event name and second; the next one has the number of lines left out. For events that a peer can
// provoke.
void write_limited(Level level, std::string_view event, std::initializer_list<Field> fields);

inline void debug(std::string_view event, std::initializer_list<Field> fields = {}) {
  write(Level::debug, event, fields);
}
inline void info(std::string_view event, std::initializer_list<Field> fields = {}) {
  write(Level::info, event, fields);
}
inline void warn(std::string_view event, std::initializer_list<Field> fields = {}) {
  write(Level::warn, event, fields);
}
inline void error(std::string_view event, std::initializer_list<Field> fields = {}) {
  write(Level::error, event, fields);
}

}  // namespace gfs::log
