// Each gfs program registers its name and entry point in its main.cc:
//
//   const Program program("gfs-master", [](int argc, char** argv) { ... return exit_code; });
//
// The programs share most of their code, so packages ship one executable with several links to it, and argv[0] selects
// the program (cmake/programs.cmake). Other builds have a separate executable for each program.
#pragma once

#include <string_view>

namespace gfs {

struct Program {
  using Main = int (*)(int argc, char** argv);

  Program(std::string_view called, Main does) : name(called), main(does), next(first) { first = this; }

  const std::string_view name;
  const Main main;
  const Program* const next;  // the next program in this executable

  static inline constinit const Program* first = nullptr;
};

}  // namespace gfs
