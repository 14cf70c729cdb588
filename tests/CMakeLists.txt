find_package(GTest QUIET)
if(NOT GTest_FOUND)
  message(FATAL_ERROR "The tests need GoogleTest. On Debian 12: apt-get install libgtest-dev libgmock-dev")
endif()
include(GoogleTest)

# scripts/test selects tests by these labels and names:
#   unit       a unit test
#   processes  starts real daemons
#   long       needs --all or --ci
#   campaign   runs only in scripts/campaign
#   *_share_N and Shares/*/N  one part of a long series: --all runs all parts, and --ci a third of them

# The tests with processes that scripts/test runs without --all. The slowest come first, and so start first.
set(short_run compat_archive e2e_lost_master_backup library library_javascript python e2e_mount e2e_files_commands
  e2e_kill_chunkserver e2e_live_events e2e_s3_page e2e_events e2e_delivery_http e2e_masters e2e_s3_objects compat_output
  e2e_protecting_data e2e_keys_running python_worker monitoring_http e2e_readme)

# gfs_process_test(NAME SCRIPT [ARGUMENT...]): a Python script that starts real daemons. These tests wait more than they
# compute, so scripts/test runs several at a time beside a build. They use Debian's Python, for Debian's packages.
function(gfs_process_test name script)
  add_test(NAME ${name} COMMAND /usr/bin/python3 -u ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
  set_tests_properties(${name} PROPERTIES
    ENVIRONMENT "GFS_BIN=${CMAKE_BINARY_DIR}/bin;GFS_SOURCE=${PROJECT_SOURCE_DIR}"
    LABELS "processes;long"
    SKIP_RETURN_CODE 77
    TIMEOUT 600)
  list(FIND short_run ${name} position)
  if(position GREATER -1)
    math(EXPR cost "1000 - ${position}")
    set_tests_properties(${name} PROPERTIES LABELS processes COST ${cost})
    set_property(GLOBAL APPEND PROPERTY GFS_SHORT_RUN ${name})
  endif()
endfunction()

# The simulated executor, disk and network.
gfs_layer(gfs_simulated HOT FOLDER tests/sim/environment LINK gfs_bus)

# Nothing but the precompiled header of the tests.
add_library(gfs_test_headers OBJECT headers.cc)
target_link_libraries(gfs_test_headers PRIVATE gfs_bus GTest::gtest GTest::gmock)
target_compile_options(gfs_test_headers PRIVATE ${GFS_TEST_FLAGS})
target_precompile_headers(gfs_test_headers PRIVATE <gmock/gmock.h> <gtest/gtest.h> ${GFS_COMMON_HEADERS})

add_custom_target(unit_tests)  # builds what the sanitized run needs, and nothing else

# These run a few seeds with the sanitizers (sanitized.h), and all of them in release_test.
set(tests_in_both_builds master/log/checkpoint/frozen_state_test.cc master/state/state_snapshots_test.cc
  master/state/stepwise_copy_test.cc master/log/consensus/raft/group_fixture.cc master/log/consensus/raft/random_fixture.cc
  master/log/consensus/raft/random_runs_test.cc)
list(TRANSFORM tests_in_both_builds PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)

# gfs_link_first(PROGRAM LAYER...). The linker keeps the first copy of an inline function. If that is the unoptimized copy
# of a test, the code under test becomes about twice as slow.
function(gfs_link_first program)
  foreach(layer IN LISTS ARGN)
    target_link_options(${program} PRIVATE $<TARGET_OBJECTS:${layer}>)
  endforeach()
endfunction()

# One test program per folder: tests/x/*_test.cc -> x_test.
function(gfs_tests folder)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*_test.cc ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*_fixture.cc)
  list(FILTER sources EXCLUDE REGEX "_release_test\\.cc$")
  if(folder STREQUAL "release")  # what a sanitizer would distort or slow down too much: from all folders
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_release_test.cc)
    if(GFS_TESTS STREQUAL "all")  # master_test runs them, but the other tests need their fixtures
      list(FILTER tests_in_both_builds INCLUDE REGEX "_fixture")
    endif()
    list(APPEND sources ${tests_in_both_builds})
    set(prefix TEST_PREFIX release.)
  endif()
  list(APPEND sources ${CMAKE_CURRENT_SOURCE_DIR}/mutant_from_environment.cc)
  gfs_batches(${folder}_test sources)
  add_executable(${folder}_test ${sources})
  target_link_libraries(${folder}_test PRIVATE ${ARGN} gfs_simulated GTest::gtest GTest::gmock GTest::gtest_main)
  target_compile_options(${folder}_test PRIVATE ${GFS_TEST_FLAGS})
  gfs_precompile(${folder}_test)
  add_dependencies(unit_tests ${folder}_test)
  if(folder MATCHES "^(master|release|sim_checkers)$")
    gfs_link_first(${folder}_test gfs_master_tables)
  endif()
  gfs_link_first(${folder}_test gfs_base gfs_bus gfs_simulated)
  if(NOT GFS_SANITIZE)
    if(NOT folder MATCHES "^(release|sim_checkers)$")
      set(label LABELS unit)
    endif()
    gtest_discover_tests(${folder}_test ${prefix} DISCOVERY_TIMEOUT 60 PROPERTIES TIMEOUT 600 ${label})
    return()
  endif()
  # To start a sanitized program takes longer than most tests: many share one.
  set(parts 12)
  foreach(part RANGE 1 ${parts})
    math(EXPR index "${part} - 1")
    add_test(NAME ${folder}_${part}_of_${parts} COMMAND ${folder}_test)
    set_tests_properties(${folder}_${part}_of_${parts} PROPERTIES TIMEOUT 1800
      ENVIRONMENT "GTEST_TOTAL_SHARDS=${parts};GTEST_SHARD_INDEX=${index}")
  endforeach()
endfunction()

add_subdirectory(raft_check)
if(NOT GFS_TESTS STREQUAL "system")
  gfs_tests(base gfs_bus)
  gfs_tests(bus gfs_monitoring)
  target_compile_definitions(bus_test PRIVATE GFS_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
  gfs_tests(master gfs_master gfs_raft_check)
  gfs_tests(chunkserver gfs_chunkserver)
  gfs_tests(client gfs_embedded gfs_mount_fuse gfs_s3)
  gfs_tests(cli gfs_cli_commands)
endif()
add_subdirectory(fuzz)
if(NOT GFS_TESTS STREQUAL "unit")
  gfs_tests(release gfs_master gfs_raft_check)
  gfs_link_first(release_test gfs_master gfs_raft_check)
  gfs_tests(gossip gfs_gossip)
  gfs_link_first(gossip_test gfs_gossip)
  gfs_tests(sim_checkers gfs_sim gfs_lib_malloc)
  gfs_link_first(sim_checkers_test gfs_gossip gfs_master gfs_chunkserver gfs_client gfs_transfer gfs_sim)
  foreach(folder sim e2e site library bench tidy compat monitoring package)
    add_subdirectory(${folder})
  endforeach()
  get_property(defined GLOBAL PROPERTY GFS_SHORT_RUN)
  list(REMOVE_ITEM short_run "" ${defined})
  if(short_run AND NOT GFS_SANITIZE)
    message(FATAL_ERROR "short_run names tests that do not exist: ${short_run}")
  endif()
endif()
if(GFS_MUTANTS)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS rare_mutants.txt)
  file(STRINGS rare_mutants.txt rows REGEX "^[a-z]")
  foreach(row IN LISTS rows)
    separate_arguments(row UNIX_COMMAND ${row})
    list(POP_FRONT row mutant program test)
    if(TARGET ${program} OR GFS_TESTS STREQUAL "all")
      add_test(NAME mutant_${mutant}
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/fails_with_mutant ${mutant} $<TARGET_FILE:${program}> ${test})
    endif()
  endforeach()
endif()
