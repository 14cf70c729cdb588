# raft_check: every state of a small group of masters. The unit tests of master/log/consensus/raft use the masters of its model, too.
add_library(gfs_raft_check STATIC node.cc search.cc)
target_link_libraries(gfs_raft_check PUBLIC gfs_master)
target_compile_options(gfs_raft_check PRIVATE -O2 -U_FORTIFY_SOURCE)  # it looks up millions of states
add_executable(raft_check main.cc)
target_link_libraries(raft_check PRIVATE gfs_raft_check)

if(GFS_SANITIZE)
  return()  # this is about the algorithm, not about memory
endif()
# A few seconds each. scripts/campaign has the large runs.
add_test(NAME raft_check_elections COMMAND raft_check --terms 2 --entries 2 --crashes 0 --disks 0)
add_test(NAME raft_check_crashes COMMAND raft_check --masters 2 --terms 2 --entries 2 --crashes 1)
set_tests_properties(raft_check_elections raft_check_crashes PROPERTIES TIMEOUT 600)
