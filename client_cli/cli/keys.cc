#include "client_cli/cli/keys.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cerrno>
#include <cwchar>

#include "client_cli/cli/output/interrupt.h"
#include "client_cli/cli/output/table.h"

namespace gfs::cli {

namespace {

// The SIGWINCH handler writes to this pipe, so that a signal just before the wait for a key is not missed.
int resized[2] = {-1, -1};

void on_resize(int) {
  const int before = errno;
  (void)!::write(resized[1], "", 1);
  errno = before;
}

}  // namespace

Keys::Keys(Streams streams) : streams_(streams) {
  if (pipe2(resized, O_CLOEXEC | O_NONBLOCK) != 0) return;  // continue without redrawing
  struct sigaction action{};
  action.sa_handler = on_resize;
  action.sa_flags = SA_RESTART;  // do not interrupt other system calls
  sigemptyset(&action.sa_mask);
  sigaction(SIGWINCH, &action, nullptr);
}

Keys::~Keys() {
  signal(SIGWINCH, SIG_DFL);
  for (int& end : resized) {
    if (end >= 0) ::close(end);
    end = -1;
  }
}

int Keys::read(EditLine* edit, const std::string& prompt, wchar_t& character) {
  std::mbstate_t state{};
  bool begun = false;  // a multibyte character is partly read
  while (true) {
    pollfd waiting[] = {{streams_.input, POLLIN, 0}, {resized[0], POLLIN, 0}};
    int ready = poll(waiting, 2, 0);
    if (ready == 0) {
      // libedit loses characters on the screen when one is inserted into a line of several rows.
      if (!begun && cursor_position(edit, prompt).inside) redraw(edit, prompt);
      ready = poll(waiting, 2, -1);
    }
    if (ready < 0 && (errno != EINTR || interrupted())) return -1;
    if (ready <= 0) continue;
    char bytes[16];
    if ((waiting[1].revents & POLLIN) != 0) {
      while (::read(resized[0], bytes, sizeof bytes) > 0) {
      }
      redraw(edit, prompt);
      continue;
    }
    const ssize_t got = ::read(streams_.input, bytes, 1);
    if (got <= 0) return static_cast<int>(got);
    const std::size_t length = std::mbrtowc(&character, bytes, 1, &state);
    begun = length == static_cast<std::size_t>(-2);
    if (begun) continue;
    if (length != static_cast<std::size_t>(-1)) return 1;
    state = {};  // ignore an invalid sequence
  }
}

Keys::CursorPosition Keys::cursor_position(EditLine* edit, const std::string& prompt) const {
  winsize size{};
  if (ioctl(streams_.input, TIOCGWINSZ, &size) != 0 || size.ws_col == 0) return {};
  const LineInfo* line = el_line(edit);
  const std::string_view text(line->buffer, static_cast<std::size_t>(line->lastchar - line->buffer));
  const std::string_view before = text.substr(0, static_cast<std::size_t>(line->cursor - line->buffer));
  const std::size_t begin = shown_width(prompt);
  const std::size_t last_row = (begin + shown_width(text)) / size.ws_col;
  return {(begin + shown_width(before)) / size.ws_col,
          before.size() < text.size() && last_row > 0 && last_row < size.ws_row};
}

void Keys::redraw(EditLine* edit, const std::string& prompt) const {
  const std::size_t row = cursor_position(edit, prompt).row;
  (void)write_all(streams_.error, (row > 0 ? fmt::format("\033[{}A", row) : "") + "\r\033[J");
  el_resize(edit);
  el_set(edit, EL_REFRESH);
}

}  // namespace gfs::cli
