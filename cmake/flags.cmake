# Compiler and linker flags, in one interface target that every layer links. What is only for our own sources does not
# reach an application that adds this folder to its build and links a layer.
define_property(TARGET PROPERTY GFS_OWN INITIALIZE_FROM_VARIABLE GFS_OWN)
set(GFS_OWN ON)
function(gfs_own_options)
  target_compile_options(gfs_flags INTERFACE "$<$<BOOL:$<TARGET_PROPERTY:GFS_OWN>>:${ARGN}>")
endfunction()
add_library(gfs_flags INTERFACE)
target_include_directories(gfs_flags INTERFACE ${PROJECT_SOURCE_DIR})
target_compile_definitions(gfs_flags INTERFACE GFS_VERSION="${PROJECT_VERSION}" $<$<BOOL:${GFS_MUTANTS}>:GFS_MUTANTS>)
gfs_own_options(
  -Wall -Wextra -Wpedantic -Werror -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual -Wimplicit-fallthrough -Wunused
  -Wno-missing-field-initializers
  -fno-omit-frame-pointer)
target_link_options(gfs_flags INTERFACE -fuse-ld=lld -Wl,-z,relro,-z,now
  $<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-pie>)

# Hardening (docs/design/toolchain.md).
target_compile_definitions(gfs_flags INTERFACE _GLIBCXX_ASSERTIONS)
gfs_own_options(-fstack-protector-strong -fstack-clash-protection -ftrivial-auto-var-init=zero)
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|amd64")
  gfs_own_options(-fcf-protection)
endif()

# Release builds have no debug information: it takes an eighth of the time of a build and three quarters of the programs'
# size, and stack traces have the names of functions without it. In the others -g1 gives the lines of stack traces.
set(GFS_DEBUG_INFO "" CACHE STRING "Debug information: -g1 for lines in profiles and stack traces, -g for gdb")
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  set(CMAKE_CXX_FLAGS_RELEASE "-O2 ${GFS_DEBUG_INFO}")
  gfs_own_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3 -ffunction-sections -fdata-sections)
  target_link_options(gfs_flags INTERFACE "$<$<BOOL:$<TARGET_PROPERTY:GFS_OWN>>:LINKER:--gc-sections,--icf=safe>")
elseif(GFS_DEBUG_INFO)
  set(CMAKE_CXX_FLAGS_DEBUG "-O0 ${GFS_DEBUG_INFO}")
else()
  set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g1")
endif()

# gfs_inline_less(TARGET): for layers that consist of coroutines. The default thresholds copy destructors into each exit of
# each coroutine, which doubles the time of the build (docs/design/toolchain.md).
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  set(GFS_INLINE_LESS -mllvm=-inline-threshold=25 -mllvm=-inlinehint-threshold=50 -fno-slp-vectorize -fno-unroll-loops)
endif()
function(gfs_inline_less name)
  target_compile_options(${name} PRIVATE ${GFS_INLINE_LESS})
endfunction()

# gfs_optimize_less(TARGET): for code that only parses arguments and prints.
function(gfs_optimize_less name)
  target_compile_options(${name} PRIVATE $<$<CONFIG:Release>:-O1>)
endfunction()

# gfs_optimize_sanitized(TARGET): for the layers where the unit tests spend most of their time. Optimizing the others would
# cost more time in the build than it saves in the tests.
function(gfs_optimize_sanitized name)
  if(GFS_SANITIZE)
    target_compile_options(${name} PRIVATE -O1 -mllvm=-inline-threshold=50 -fno-optimize-sibling-calls)
    set_target_properties(${name} PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)  # they are compiled for -O0
  endif()
endfunction()

# What is tested is optimised, the tests need not be: that would double the time of the build.
set(GFS_TEST_FLAGS -O0 -U_FORTIFY_SOURCE)

if(GFS_SANITIZE)
  target_compile_options(gfs_flags INTERFACE -fsanitize=${GFS_SANITIZE} -fno-sanitize-recover=all)
  target_link_options(gfs_flags INTERFACE -fsanitize=${GFS_SANITIZE})
  gfs_own_options(-fsanitize-ignorelist=${PROJECT_SOURCE_DIR}/cmake/unsanitized.txt)
endif()

find_program(CCACHE ccache)
if(CCACHE)
  # The precompiled header's time stamp must not spoil the cache. In depend mode, a miss needs no run of the preprocessor.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_DEPEND=1
    ${CCACHE})
  gfs_own_options("SHELL:-Xclang -fno-pch-timestamp")
endif()

# Precompiled headers: for the bus, which the others are built on, msgpack alone; for the shell its session, as it has
# many small commands; for the rest what most files see, compiled with the first layer that uses it.
if(GFS_LIBRARY_ONLY)
  set(GFS_COMMON_HEADERS_OF gfs_client)
else()
  set(GFS_COMMON_HEADERS_OF gfs_gossip)
endif()
set(GFS_COMMON_HEADERS <algorithm> <deque> <functional> <map> <set> <unordered_map> <msgpack.hpp> <base/disk/disk.h>
  <base/log.h> <base/random.h> <base/runtime/task_group.h> <bus/endpoint.h> <bus/messages/cluster/chunk_replicas.h>
  <bus/messages/cluster/chunkserver_master.h> <bus/messages/client/chunkserver.h> <bus/messages/client/master.h>
  <bus/messages/client/snapshot.h>)
function(gfs_precompile name)
  get_target_property(type ${name} TYPE)
  if(type STREQUAL "EXECUTABLE")
    target_compile_options(${name} PRIVATE -fPIC)  # as the headers are compiled
  endif()
  if(name MATCHES "^gfs_(base|http|simulated)$")
    return()
  elseif(name STREQUAL "gfs_bus")
    target_precompile_headers(${name} PRIVATE <msgpack.hpp>)
  elseif(name STREQUAL "gfs_cli_commands")
    target_precompile_headers(${name} PRIVATE <msgpack.hpp> <client_cli/cli/commands/commands.h>)
  elseif(name STREQUAL GFS_COMMON_HEADERS_OF)
    target_precompile_headers(${name} PRIVATE ${GFS_COMMON_HEADERS})
  elseif(name MATCHES "_test$")
    target_precompile_headers(${name} REUSE_FROM gfs_test_headers)
  else()
    target_precompile_headers(${name} REUSE_FROM ${GFS_COMMON_HEADERS_OF})
  endif()
endfunction()
