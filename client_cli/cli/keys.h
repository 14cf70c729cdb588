// Keys: reads keyboard input for libedit, and redraws the line when the terminal is resized.
//
// After a resize, the terminal has rewrapped the text, but libedit still assumes the old layout. This class therefore
// erases the line according to the new layout, and redraws it from the prompt.
#pragma once

#include <histedit.h>

#include <string>

#include "client_cli/cli/output/output.h"

namespace gfs::cli {

class Keys {
 public:
  explicit Keys(Streams streams);
  ~Keys();
  Keys(const Keys&) = delete;
  Keys& operator=(const Keys&) = delete;

  // Implements EL_GETCFN. Returns 1 with a character, 0 at the end of the input, or -1 with errno (EINTR after Ctrl-C).
  int read(EditLine* edit, const std::string& prompt, wchar_t& character);

 private:
  struct CursorPosition {
    std::size_t row = 0;  // the cursor's row, relative to the prompt
    bool inside = false;  // the line has several rows, all on the screen, and more text after the cursor
  };
  CursorPosition cursor_position(EditLine* edit, const std::string& prompt) const;
  void redraw(EditLine* edit, const std::string& prompt) const;

  const Streams streams_;
};

}  // namespace gfs::cli
