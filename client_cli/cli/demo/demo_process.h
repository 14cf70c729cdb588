// DemoProcess: a child process of the demo. It has its own session, so Ctrl-C in the shell does not reach it.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "base/result.h"

namespace gfs::cli {

class DemoProcess {
 public:
  struct Launch {
    std::string file;
    std::vector<std::string> words;  // including the program's name
    std::string log = "/dev/null";
    int input = -1;  // becomes its standard input; the default is /dev/null
    // Otherwise the kernel kills it when the thread that started it ends.
    bool survives_parent = false;
  };

  DemoProcess() = default;
  DemoProcess(const DemoProcess&) = delete;
  DemoProcess& operator=(const DemoProcess&) = delete;
  ~DemoProcess() { kill(); }

  Result<> start(Launch launch);
  void kill();
  void wait();

  bool running();
  // Returns an error with the end of its log if it has exited without kill().
  Result<> check();

 private:
  pid_t process_ = 0;
  bool exited_ = false;
  std::string name_, log_;
};

// Returns the file that contains this gfs program: the running file in a package, otherwise its neighbour.
Result<std::string> find_program(const std::string& name);

}  // namespace gfs::cli
