#include "client_cli/cli/output/output.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "bus/codec/base64.h"
#include "client_cli/cli/output/interrupt.h"
#include "client_cli/transfer/local/local_files.h"

namespace gfs::cli {

namespace {

std::string paint(Output::Color color, std::string_view text) {
  constexpr std::string_view kCodes[] = {"", "1;34", "32", "33", "31", "2"};
  std::string_view code = kCodes[static_cast<std::size_t>(color)];
  if (code.empty()) return std::string(text);
  return fmt::format("\033[{}m{}\033[0m", code, text);
}

Error output_error(int number) {
  const Reason why = system_reason(number);
  return {Code::io_error, "standard output: " + why.reason, {why}};
}

constexpr std::size_t kPendingMax = 64 << 10;

}  // namespace

std::string json_text(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }

Json with_raw_bytes(const Json& json) {
  if (json.is_array()) {
    Json whole = Json::array();
    for (const Json& one : json) whole.push_back(with_raw_bytes(one));
    return whole;
  }
  if (!json.is_object()) return json;
  Json whole = Json::object();
  for (const auto& [name, value] : json.items()) {
    whole[name] = with_raw_bytes(value);
    const auto* text = value.get_ptr<const std::string*>();
    if (text != nullptr && !is_utf8(*text)) whole[name + "_base64"] = base64(*text);
  }
  return whole;
}

int write_all(int descriptor, std::string_view bytes) { return transfer::write_fully(descriptor, bytes, interrupted); }

Output::Output(Streams streams, bool json, bool quiet, bool color)
    : streams_(streams),
      json_(json),
      quiet_(quiet),
      color_(color),
      to_terminal_(isatty(streams.output) == 1),
      errors_to_terminal_(isatty(streams.error) == 1) {}

Streams Output::redirect(Streams streams) {
  to_terminal_ = isatty(streams.output) == 1;
  errors_to_terminal_ = isatty(streams.error) == 1;
  return std::exchange(streams_, streams);
}

unsigned Output::width() const {
  winsize size{};
  for (int descriptor : {streams_.output, streams_.error}) {
    if (ioctl(descriptor, TIOCGWINSZ, &size) == 0 && size.ws_col > 0) return size.ws_col;
  }
  return 80;
}

void Output::data(std::string_view text) {
  const bool copied = !pending_.empty() || text.size() < kPendingMax;
  if (copied) pending_ += text;
  const std::string_view all = copied ? std::string_view(pending_) : text;
  if (all.size() < kPendingMax) return;
  if (broken_ == 0) broken_ = write_all(streams_.output, all);
  pending_.clear();
}

void Output::line(std::string_view text) {
  data(text);
  data("\n");
}

void Output::object(Json json) {
  Json whole{{"v", 1}};
  whole.update(with_raw_bytes(json));
  line(json_text(whole));
}

Result<> Output::flush() {
  if (broken_ == 0) broken_ = write_all(streams_.output, pending_);
  pending_.clear();
  int failed = std::exchange(broken_, 0);
  if (failed == 0) return {};
  reader_left_ = failed == EPIPE;
  if (failed == EINTR) return fail(Code::cancelled, "interrupted");
  return fail(output_error(failed));
}

Result<> Output::check_reader() {
  pollfd one{streams_.output, 0, 0};
  if (poll(&one, 1, 0) <= 0 || (one.revents & (POLLERR | POLLHUP)) == 0) return {};
  reader_left_ = true;
  return fail(output_error(EPIPE));
}

void Output::note(std::string_view text) {
  if (!quiet_) error(text);
}

void Output::hint(std::string_view text) {
  if (errors_to_terminal_ && !json_) note(text);
}

void Output::error(std::string_view text) { raw_error(std::string(text) + "\n"); }

void Output::raw_error(std::string_view text) { (void)write_all(streams_.error, text); }

std::string Output::name(std::string_view name) const {
  return to_terminal_ ? escape_for_terminal(name) : std::string(name);
}

std::string Output::colored(Color color, std::string_view text) const {
  return color_ && to_terminal_ ? paint(color, text) : std::string(text);
}

std::string Output::colored_error(Color color, std::string_view text) const {
  return color_ && errors_to_terminal_ ? paint(color, text) : std::string(text);
}

}  // namespace gfs::cli
