cmake_minimum_required(VERSION 3.23)
project(gfs VERSION 0.4.0 LANGUAGES NONE)

# An application with clang 19 gets all targets; one with another compiler gets gfs::gfs, which clang 19 builds apart.
if(PROJECT_IS_TOP_LEVEL OR (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 19))
  set(other_compiler OFF)
else()
  set(other_compiler ON)
endif()
option(GFS_LIBRARY_ONLY "Only libgfs, the C library: no programs, no tests, and in an application none of its flags"
  ${other_compiler})
if(GFS_LIBRARY_ONLY AND NOT PROJECT_IS_TOP_LEVEL)
  include(cmake/apart.cmake)
  return()
endif()
if(NOT GFS_LIBRARY_ONLY)
  enable_language(C)
endif()
enable_language(CXX)

# GCC 12 miscompiles coroutines silently (docs/design/decisions/002-toolchain.md), so a build with it must not exist.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang" OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 19)
  message(FATAL_ERROR "gfs needs clang 19 or newer, not ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}: "
    "GCC 12 miscompiles coroutines. Use a preset: cmake --preset dev (or scripts/build)")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(GFS_SANITIZE "" CACHE STRING "Sanitizers, as -fsanitize= takes them")
option(GFS_MUTANTS "Deliberate bugs can be switched on by gfs-sim and by tests; packages are built without" ON)
option(GFS_FUZZ "Build the libFuzzer targets" OFF)
option(GFS_BATCHES "Compile several sources at once: quicker for everything, slower after one change" OFF)

include(cmake/flags.cmake)
include(cmake/batches.cmake)
include(cmake/libraries.cmake)
enable_testing()

# One target per layer; docs/design/architecture.md draws the layers.
# The globs follow the folders, so a new file needs no edit here. HOT: every request runs through it.
function(gfs_layer name)
  cmake_parse_arguments(LAYER "HOT" "FOLDER;ONLY" "LINK;EXCLUDE" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${LAYER_FOLDER}/*.cc)
  list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
  if(LAYER_ONLY)
    list(FILTER sources INCLUDE REGEX "${LAYER_ONLY}")
  endif()
  foreach(pattern IN LISTS LAYER_EXCLUDE)
    list(FILTER sources EXCLUDE REGEX "${pattern}")
  endforeach()
  if(NOT sources)  # a layer of headers only
    add_library(${name} INTERFACE)
    target_link_libraries(${name} INTERFACE gfs_flags ${LAYER_LINK})
    return()
  endif()
  gfs_batches(${name} sources)
  add_library(${name} STATIC ${sources})
  target_link_libraries(${name} PUBLIC gfs_flags ${LAYER_LINK})
  gfs_precompile(${name})
  if(NOT LAYER_HOT)
    gfs_inline_less(${name})
  endif()
endfunction()

gfs_layer(gfs_base HOT FOLDER base EXCLUDE /http_server.cc LINK gfs_lib_base gfs_lib_json)
gfs_layer(gfs_bus HOT FOLDER bus EXCLUDE /bus/monitoring/ LINK gfs_base gfs_lib_bus)
file(GLOB_RECURSE message_headers CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/bus/messages/*.h)
add_custom_command(OUTPUT codecs.cc DEPENDS ${message_headers} cmake/codecs.cmake
  COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR} -DSOURCE=codecs.cc -P ${PROJECT_SOURCE_DIR}/cmake/codecs.cmake)
target_sources(gfs_bus PRIVATE ${PROJECT_BINARY_DIR}/codecs.cc)
set_source_files_properties(${PROJECT_BINARY_DIR}/codecs.cc PROPERTIES COMPILE_OPTIONS "${GFS_INLINE_LESS}")
if(GFS_LIBRARY_ONLY)
  gfs_layer(gfs_client FOLDER client_cli/client LINK gfs_bus gfs_lib_json)
  include(cmake/libgfs.cmake)
  return()
endif()
# Apart, as clients need no HTTP server.
gfs_layer(gfs_http FOLDER base/monitoring ONLY /http_server.cc LINK gfs_base gfs_lib_http)
gfs_layer(gfs_monitoring FOLDER bus/monitoring LINK gfs_bus gfs_http gfs_lib_json)
gfs_layer(gfs_gossip FOLDER gossip LINK gfs_bus)
set(master_tables "/master/(chunks|namespace)/")
gfs_layer(gfs_master_tables HOT FOLDER master ONLY ${master_tables} LINK gfs_bus)
gfs_layer(gfs_master FOLDER master EXCLUDE ${master_tables} LINK gfs_master_tables gfs_gossip gfs_monitoring)
gfs_layer(gfs_chunkserver FOLDER chunkserver LINK gfs_gossip gfs_monitoring)
gfs_layer(gfs_client FOLDER client_cli/client LINK gfs_bus gfs_lib_json)
gfs_layer(gfs_mount FOLDER client_cli/mount EXCLUDE /fuse/ LINK gfs_client)
gfs_layer(gfs_mount_fuse FOLDER client_cli/mount/fuse LINK gfs_mount gfs_lib_fuse)
gfs_layer(gfs_embedded FOLDER client_cli/embedded LINK gfs_client gfs_master gfs_chunkserver)
gfs_layer(gfs_cli_commands FOLDER client_cli/cli LINK gfs_embedded gfs_lib_cli)
gfs_optimize_less(gfs_cli_commands)

add_custom_command(OUTPUT page.cc DEPENDS master/web/page.html cmake/embed_page.cmake
  COMMAND ${CMAKE_COMMAND} -DPAGE=${PROJECT_SOURCE_DIR}/master/web/page.html -DSOURCE=page.cc
    -P ${PROJECT_SOURCE_DIR}/cmake/embed_page.cmake)
target_sources(gfs_master PRIVATE ${PROJECT_BINARY_DIR}/page.cc)

include(cmake/programs.cmake)
include(cmake/install.cmake)
include(cmake/libgfs.cmake)

# scripts/run needs no test; scripts/test runs each once, in the build where it tells most: the unit tests with sanitizers,
# the others (whole clusters in the simulator or as real processes: time and messages) in the release build. An
# application builds none, unless it asks for them.
if(PROJECT_IS_TOP_LEVEL)
  set(tests all)
else()
  set(tests none)
endif()
set(GFS_TESTS ${tests} CACHE STRING "Tests to build: all, unit, system or none")
set_property(CACHE GFS_TESTS PROPERTY STRINGS all unit system none)
if(NOT GFS_TESTS STREQUAL "none")
  add_subdirectory(tests)
endif()
if(GFS_TESTS MATCHES "all|system")
  add_subdirectory(examples)
endif()
