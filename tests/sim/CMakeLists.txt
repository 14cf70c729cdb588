# gfs-sim: the simulator, its checkers and the mutants they must catch. docs/design/simulation.md explains its output.
file(GLOB_RECURSE sim_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
list(FILTER sim_sources EXCLUDE REGEX "/main\\.cc$|/sim/environment/")
gfs_batches(gfs_sim sim_sources)
add_library(gfs_sim STATIC ${sim_sources})  # tests/sim_checkers uses it, too
target_link_libraries(gfs_sim PUBLIC gfs_simulated gfs_embedded gfs_lib_cli gfs_mount gfs_s3)
gfs_precompile(gfs_sim)
gfs_inline_less(gfs_sim)
add_executable(gfs-sim main.cc)
target_link_libraries(gfs-sim PRIVATE gfs_sim gfs_lib_malloc)
gfs_precompile(gfs-sim)
gfs_inline_less(gfs-sim)

# GFS_SIM_SEEDS=N changes the number of seeds. With a sanitizer each takes ten times as long.
set(seeds 60)
if(GFS_SANITIZE)
  set(seeds 5)
endif()
foreach(part RANGE 1 3)
  add_test(NAME sim_seeds_share_${part}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/seeds_part $<TARGET_FILE:gfs-sim> ${part} 3 ${seeds})
  set_tests_properties(sim_seeds_share_${part} PROPERTIES TIMEOUT 3600)
endforeach()

if(GFS_SANITIZE)
  return()  # the other tests are about the checkers, not about memory
endif()
add_test(NAME sim_same_seed_same_hash COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/same_hash $<TARGET_FILE:gfs-sim>)

# gfs_seeds(NAME FEW EACH ARGUMENT...): runs the first FEW seeds in one test, and then three shares of EACH seeds.
function(gfs_seeds name few each)
  add_test(NAME sim_${name} COMMAND gfs-sim ${ARGN} --seed 1 --seeds ${few})
  set_tests_properties(sim_${name} PROPERTIES TIMEOUT 600)
  if(each EQUAL 0)
    return()
  endif()
  foreach(part RANGE 1 3)
    math(EXPR first "${few} + (${part} - 1) * ${each} + 1")
    add_test(NAME sim_${name}_share_${part} COMMAND gfs-sim ${ARGN} --seed ${first} --seeds ${each})
    set_tests_properties(sim_${name}_share_${part} PROPERTIES TIMEOUT 600)
  endforeach()
endfunction()

# scripts/campaign has the large runs of each simulation.
gfs_seeds(seeds 3 0 --minutes 1)
gfs_seeds(P07_no_live_server_is_lost 5 0 --liveness --servers 20 --minutes 1)  # each fault once, with few servers
gfs_seeds(mirror 2 2 --mirror --minutes 1)
gfs_seeds(deletion 3 0 --mirror --deletion)
gfs_seeds(mount 2 2 --mount --minutes 1)
gfs_seeds(guarantees 3 3 --guarantees --minutes 1)
gfs_seeds(versions 1 2 --guarantees --versions --minutes 1)
gfs_seeds(full_disks 1 1 --full-disks --minutes 1)
gfs_seeds(live 3 3 --live --minutes 1)
gfs_seeds(load 2 3 --load)

add_test(NAME sim_matrix COMMAND gfs-sim --matrix --sample 100)
set_tests_properties(sim_matrix PROPERTIES TIMEOUT 600)

# The scenarios of matrix/directed.h, with and without the bugs that they must find.
foreach(mutant log_end_not_checked missing_vote_means_alone returning_replica_serves_at_once led_chunks_not_compared)
  add_test(NAME sim_without_${mutant} COMMAND gfs-sim --seed 1 --seeds 6 --mutant ${mutant} --control)
  add_test(NAME sim_mutant_${mutant} COMMAND gfs-sim --seed 1 --seeds 20 --mutant ${mutant})
  set_tests_properties(sim_without_${mutant} sim_mutant_${mutant} PROPERTIES LABELS long TIMEOUT 600)
  set_tests_properties(sim_mutant_${mutant} PROPERTIES PASS_REGULAR_EXPRESSION "checker (durability|group): ")
endforeach()

# Races that ordinary seeds rarely reach. The settings of their mutants provoke them.
foreach(mutant mount_opens_replaced_file mount_read_outlasts_lease)
  add_test(NAME sim_without_${mutant} COMMAND gfs-sim --seed 1 --seeds 20 --minutes 1 --mutant ${mutant} --control)
  add_test(NAME sim_mutant_${mutant} COMMAND gfs-sim --seed 1 --seeds 20 --minutes 1 --mutant ${mutant})
  set_tests_properties(sim_without_${mutant} sim_mutant_${mutant} PROPERTIES LABELS long TIMEOUT 600)
  set_tests_properties(sim_mutant_${mutant} PROPERTIES PASS_REGULAR_EXPRESSION "checker (caches|locks): ")
endforeach()

foreach(scenario rack newcomer drain gray)
  add_test(NAME sim_scenario_${scenario} COMMAND gfs-sim --scenario ${scenario} --seed 1)
  set_tests_properties(sim_scenario_${scenario} PROPERTIES TIMEOUT 900)
endforeach()

# Each run has a deliberate bug, and a checker must report it. The first seed that finds it changes with the code, so
# the search goes on until one does. scripts/mutants runs the other mutants (gfs-sim --list-mutants).
foreach(mutant skip_log_sync apply_without_serial_check acknowledge_before_secondaries direct_counts_as_synced)
  add_test(NAME sim_mutant_${mutant} COMMAND gfs-sim --seed 1 --seeds 200 --minutes 1 --mutant ${mutant})
  set_tests_properties(sim_mutant_${mutant} PROPERTIES LABELS long TIMEOUT 600
    PASS_REGULAR_EXPRESSION "checker (durability|replicas|names|serials|recovery|append|primaries|events): ")
endforeach()

# The same for each checker of the site simulation, for three of the mount simulation, for S3 objects, for fetches
# and for live events.
foreach(pair key_watch_first_master:availability group_ignores_newer_epoch:cluster lagging_follower_is_spare:health
    higher_term_is_ahead:durability removed_master_trusted:keys mount_skips_recall:locks mount_forgets_keep:posix
    mount_caches_overtaken_reply:caches condition_in_gateway:objects second_fetch_trusts_position:fetch
    lost_growth_not_repeated:live live_events_of_all_paths:scope)
  string(REPLACE ":" ";" pair ${pair})
  list(GET pair 0 mutant)
  list(GET pair 1 checker)
  add_test(NAME sim_mutant_${mutant} COMMAND gfs-sim --seed 1 --seeds 50 --minutes 1 --mutant ${mutant})
  set_tests_properties(sim_mutant_${mutant} PROPERTIES LABELS long TIMEOUT 600 PASS_REGULAR_EXPRESSION "checker ${checker}: ")
endforeach()
