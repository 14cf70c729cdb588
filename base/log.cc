#include "base/log.h"

#include <spdlog/logger.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/rotating_file_sink.h>
#include <sys/stat.h>
#include <syslog.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <map>
#include <memory>
#include <mutex>

#include "base/escape.h"
#include "base/log_file.h"
#include "base/trace/span.h"

namespace gfs::log {

namespace {

// Longer values are cut: people read the lines, and a peer must not fill the disk with one.
constexpr std::size_t kValueMax = 4096;
// A limit, although event names are few and come from the source.
constexpr std::size_t kLimitedEventsMax = 4096;

std::atomic<Level> current_level{Level::info};

spdlog::level::level_enum spdlog_level(Level level) {
  switch (level) {
    case Level::debug:
      return spdlog::level::debug;
    case Level::info:
      return spdlog::level::info;
    case Level::warn:
      return spdlog::level::warn;
    case Level::error:
      return spdlog::level::err;
    case Level::off:
      return spdlog::level::off;
  }
  return spdlog::level::err;
}

// JOURNAL_STREAM is inherited, so it counts only if it describes this stderr.
bool stderr_is_journal() {
  const char* stream = std::getenv("JOURNAL_STREAM");
  struct stat status{};
  return stream != nullptr && ::fstat(fileno(stderr), &status) == 0 &&
         fmt::format("{}:{}", status.st_dev, status.st_ino) == stream;
}

Level level_from(spdlog::level::level_enum level) {
  for (const Level one : {Level::debug, Level::info, Level::warn}) {
    if (spdlog_level(one) == level) return one;
  }
  return Level::error;
}

int syslog_priority(Level level) {
  if (level == Level::debug) return LOG_DEBUG;
  if (level == Level::info) return LOG_INFO;
  return level == Level::warn ? LOG_WARNING : LOG_ERR;
}

constexpr std::size_t kFileMax = 1 << 20;
constexpr std::size_t kRecentBytes = 256 << 10;

// stderr, syslog, or the file that write_to() named.
class Sink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  void write_to(std::string path) {
    std::lock_guard guard(mutex_);
    path_ = std::move(path);
    file_.reset();
  }

  void write_to_syslog(const char* program) {
    const std::lock_guard guard(mutex_);
    ::openlog(program, LOG_PID, LOG_DAEMON);
    to_syslog_ = true;
  }

  void keep_recent() {
    std::lock_guard guard(mutex_);
    keeps_ = true;
  }
  std::string recent() {
    std::lock_guard guard(mutex_);
    return {recent_.begin(), recent_.end()};
  }

 private:
  void remember(const spdlog::details::log_msg& line) {
    spdlog::memory_buf_t text;
    formatter_->format(line, text);
    recent_.insert(recent_.end(), text.begin(), text.end());
    while (recent_.size() > kRecentBytes) recent_.erase(recent_.begin(), std::ranges::find(recent_, '\n') + 1);
  }
  void print(const spdlog::details::log_msg& line) {
    spdlog::memory_buf_t text;
    text.append(journal_prefix(level_from(line.level)));
    formatter_->format(line, text);
    std::fwrite(text.data(), 1, text.size(), stderr);
    std::fflush(stderr);
  }
  void sink_it_(const spdlog::details::log_msg& line) override {
    if (keeps_) remember(line);
    if (to_syslog_) {
      return ::syslog(syslog_priority(level_from(line.level)), "%.*s", static_cast<int>(line.payload.size()),
                      line.payload.data());
    }
    if (path_.empty()) return print(line);
    try {
      if (!file_) {
        file_ = std::make_unique<spdlog::sinks::rotating_file_sink_st>(path_, kFileMax, 1);
        file_->set_formatter(formatter_->clone());
      }
      file_->log(line);
      file_->flush();
    } catch (const spdlog::spdlog_ex&) {
      file_.reset();  // the next line tries again
    }
  }
  void flush_() override {}

  std::string path_;
  bool keeps_ = false;
  bool to_syslog_ = false;
  std::deque<char> recent_;  // whole lines
  std::unique_ptr<spdlog::sinks::rotating_file_sink_st> file_;
};

const std::shared_ptr<Sink>& sink() {
  static auto& instance = *new std::shared_ptr<Sink>(std::make_shared<Sink>());
  return instance;
}

// Never destroyed: threads that end late may still log.
spdlog::logger& logger() {
  static spdlog::logger* const instance = [] {
    auto made = std::make_unique<spdlog::logger>("gfs", sink());
    made->set_level(spdlog::level::trace);  // our own level decides
    made->set_formatter(
        std::make_unique<spdlog::pattern_formatter>("%Y-%m-%dT%H:%M:%S.%eZ %v", spdlog::pattern_time_type::utc));
    return made.release();
  }();
  return *instance;
}

void append_value(std::string& line, std::string_view value) {
  const bool cut = value.size() > kValueMax;
  if (cut) value = value.substr(0, kValueMax);
  std::string quoted;
  for (const char one : value) {
    if (one == '"' || one == '\\' || one == '\r') quoted += '\\';
    quoted += one == '\r' ? 'r' : one;
  }
  quoted = escape_for_terminal(quoted);
  if (!value.empty() && !cut && quoted == value && value.find_first_of(" =") == std::string_view::npos) {
    line += value;
    return;
  }
  line += '"' + quoted;
  if (cut) line += "...";
  line += '"';
}

void write_line(Level level, std::string_view event, std::initializer_list<Field> fields, std::uint64_t left_out) {
  std::string line(name_of(level));
  line += " event=";
  append_value(line, event);
  for (const Field& field : fields) {
    line += ' ';
    line += field.name;
    line += '=';
    append_value(line, field.value);
  }
  if (left_out > 0) line += fmt::format(" left_out={}", left_out);
  if (const std::string id = trace::id_of(trace::current); !id.empty()) line += " trace=" + id;
  logger().log(spdlog_level(level), spdlog::string_view_t(line.data(), line.size()));
}

}  // namespace

std::string_view name_of(Level level) {
  switch (level) {
    case Level::debug:
      return "debug";
    case Level::info:
      return "info";
    case Level::warn:
      return "warn";
    case Level::error:
      return "error";
    case Level::off:
      return "off";
  }
  return "unknown";
}

Result<Level> parse_level(std::string_view name) {
  for (const Level one : {Level::debug, Level::info, Level::warn, Level::error}) {
    if (name_of(one) == name) return one;
  }
  return fail(Code::invalid_argument, "'{}' is not a log level: use debug, info, warn or error", name.substr(0, 64));
}

std::string_view journal_prefix(Level level) {
  static const bool journal = stderr_is_journal();
  if (!journal) return "";
  return level == Level::debug ? "<7>" : level == Level::info ? "<6>" : level == Level::warn ? "<4>" : "<3>";
}

void keep_recent() { sink()->keep_recent(); }

std::string recent() { return sink()->recent(); }

void set_level(Level level) { current_level.store(level, std::memory_order_relaxed); }

void write_to(std::string path) {
  logger();  // gives the sink its format
  sink()->write_to(std::move(path));
}

void write_to_syslog(const char* program) { sink()->write_to_syslog(program); }

Level level() { return current_level.load(std::memory_order_relaxed); }

void write(Level level, std::string_view event, std::initializer_list<Field> fields) {
  if (level < log::level() || level == Level::off) return;
  write_line(level, event, fields, 0);
}

void write_limited(Level level, std::string_view event, std::initializer_list<Field> fields) {
  if (level < log::level() || level == Level::off) return;
  struct Shown {
    std::chrono::steady_clock::time_point last;
    std::uint64_t left_out = 0;
  };
  static std::mutex mutex;
  static auto& events = *new std::map<std::string, Shown, std::less<>>;
  std::uint64_t left_out = 0;
  {
    std::lock_guard guard(mutex);
    auto now = std::chrono::steady_clock::now();
    auto found = events.find(event);
    if (found == events.end()) {
      if (events.size() >= kLimitedEventsMax) return;
      events.emplace(event, Shown{now});
    } else if (now - found->second.last < std::chrono::seconds(1)) {
      ++found->second.left_out;
      return;
    } else {
      left_out = std::exchange(found->second.left_out, 0);
      found->second.last = now;
    }
  }
  write_line(level, event, fields, left_out);
}

}  // namespace gfs::log
