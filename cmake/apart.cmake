# The target gfs::gfs for an application with another compiler, or whose flags are not for us. libgfs is built apart, by
# clang 19 and with flags of its own; the application's compiler sees gfs.h and gfs.hpp only.
#
# That build is configured here, so that what is missing is said now, and runs when something links gfs::gfs. Nothing is
# installed by itself: install(IMPORTED_RUNTIME_ARTIFACTS gfs::gfs) brings the library along with the application.
if(CMAKE_CROSSCOMPILING)
  message(FATAL_ERROR "gfs is not built for other machines this way. scripts/package makes gfs-dev for them, and "
    "find_package(gfs) finds it.")
endif()
find_program(GFS_CXX_COMPILER NAMES clang++-19 clang++-20 clang++-21 clang++ DOC "Builds gfs: clang 19 or newer")
if(NOT GFS_CXX_COMPILER)
  message(FATAL_ERROR "gfs is built by clang 19, which is missing here. On Debian 12: apt-get install clang-19 lld-19. "
    "GFS_CXX_COMPILER names one that stands elsewhere.")
endif()
find_program(GFS_NINJA ninja)
find_program(GFS_PYTHON python3)
mark_as_advanced(GFS_CXX_COMPILER GFS_NINJA GFS_PYTHON)

set(build ${PROJECT_BINARY_DIR}/library)
set(options -DGFS_LIBRARY_ONLY=ON -DGFS_MUTANTS=OFF -DCMAKE_BUILD_TYPE=Release
  -DCMAKE_CXX_COMPILER=${GFS_CXX_COMPILER})
if(GFS_NINJA)
  list(APPEND options -G Ninja)
else()
  list(APPEND options -G "Unix Makefiles")
endif()
if(GFS_PYTHON)
  list(APPEND options -DGFS_BATCHES=ON)
endif()
execute_process(COMMAND ${CMAKE_COMMAND} -E env --unset=CXXFLAGS --unset=LDFLAGS
  ${CMAKE_COMMAND} -S ${PROJECT_SOURCE_DIR} -B ${build} ${options}
  OUTPUT_VARIABLE said ERROR_VARIABLE said RESULT_VARIABLE failed)
if(failed)
  file(REMOVE ${build}/CMakeCache.txt)  # the next try looks again
  unset(GFS_CXX_COMPILER CACHE)
  if(said MATCHES "gfs needs[^\n]*(\n  [^\n]+)*")  # the sentence of our own error, which CMake has wrapped
    string(REGEX REPLACE "\n *" " " said "${CMAKE_MATCH_0}")
  endif()
  message(FATAL_ERROR "${said}")
endif()

message(STATUS "gfs: gfs::gfs is the C library, built by ${GFS_CXX_COMPILER}. "
  "gfs_client is for applications that clang 19 compiles")
set(library ${build}/lib/libgfs.so.1)
add_custom_target(gfs_library COMMAND ${CMAKE_COMMAND} --build ${build} BYPRODUCTS ${library}
  COMMENT "Building libgfs" USES_TERMINAL VERBATIM)
foreach(header gfs.h gfs.hpp)
  configure_file(client_cli/c/${header} ${PROJECT_BINARY_DIR}/include/${header} COPYONLY)
endforeach()
add_library(gfs::gfs SHARED IMPORTED GLOBAL)
add_dependencies(gfs::gfs gfs_library)
set_target_properties(gfs::gfs PROPERTIES IMPORTED_LOCATION ${library} IMPORTED_SONAME libgfs.so.1
  INTERFACE_INCLUDE_DIRECTORIES ${PROJECT_BINARY_DIR}/include)
