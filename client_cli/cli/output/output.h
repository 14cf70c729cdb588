// Output: writes what commands print. Data goes to stdout, everything else to stderr.
//
// On a terminal the output is for people, in a pipe for programs: names are escaped and coloured only on a terminal.
// Data is buffered until flush(). If stdout cannot be written, the command ends, without a message if the reader has
// gone.
//
// Owned by Session; used on the calling thread.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "base/escape.h"
#include "base/result.h"

namespace gfs::cli {

using Json = nlohmann::ordered_json;

// File descriptors; tests and programs can pass their own. Not owned.
struct Streams {
  int input = 0;
  int output = 1;
  int error = 2;
  bool replaces_file = false;  // the shell's > has emptied a file for the output
};

// JSON on one line. Bytes that are not UTF-8 become U+FFFD, because JSON cannot hold them.
std::string json_text(const Json& json);

// Puts the bytes of each text that is not UTF-8 beside it, as base64: "path" and "path_base64". Also in inner objects.
Json with_raw_bytes(const Json& json);

class Output {
 public:
  Output(Streams streams, bool json, bool quiet, bool color);

  bool json() const { return json_; }
  void set_json(bool json) { json_ = json; }
  bool quiet() const { return quiet_; }
  bool to_terminal() const { return to_terminal_; }  // stdout is a terminal
  bool errors_to_terminal() const { return errors_to_terminal_; }
  const Streams& streams() const { return streams_; }
  Streams redirect(Streams streams);  // from now on; gives the ones before
  unsigned width() const;             // columns of the terminal

  void data(std::string_view text);
  void line(std::string_view text);
  void object(Json json);  // adds "v":1 in front, and with_raw_bytes()
  Result<> flush();
  bool reader_left() const { return reader_left_; }  // the reader of stdout has gone since begin_command()
  void begin_command() { reader_left_ = false; }
  // io_error: the reader of stdout has gone, though nothing is written now. Sets reader_left().
  Result<> check_reader();

  // To stderr, with a line end. note() prints nothing with --quiet.
  void note(std::string_view text);
  void hint(std::string_view text);  // a note only for a person at a terminal, such as the next step
  void error(std::string_view text);
  void raw_error(std::string_view text);

  // A name as stdout should show it: escaped on a terminal.
  std::string name(std::string_view name) const;
  enum class Color { none, directory, good, warning, bad, faint };
  std::string colored(Color color, std::string_view text) const;        // for stdout
  std::string colored_error(Color color, std::string_view text) const;  // for stderr

 private:
  Streams streams_;
  bool json_;
  const bool quiet_;
  const bool color_;
  bool to_terminal_;
  bool errors_to_terminal_;
  std::string pending_;
  bool reader_left_ = false;
  int broken_ = 0;  // errno of the write that failed
};

// Writes everything; returns 0 or the errno.
int write_all(int descriptor, std::string_view bytes);

}  // namespace gfs::cli
