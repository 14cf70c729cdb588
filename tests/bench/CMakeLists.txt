# One program per *_bench.cc, and fill_chunks; the other files are shared. People and scripts run them, not ctest.
add_custom_target(benchmarks)
if(GFS_SANITIZE)
  return()  # they would measure the sanitizer
endif()
set_directory_properties(PROPERTIES EXCLUDE_FROM_ALL ON)  # scripts/test builds them only with --ci
file(GLOB benches CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_bench.cc ${CMAKE_CURRENT_SOURCE_DIR}/fill_chunks.cc)
file(GLOB shared CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
list(REMOVE_ITEM shared ${benches})

add_library(gfs_bench_shared STATIC ${shared})
target_link_libraries(gfs_bench_shared PUBLIC gfs_embedded)
gfs_precompile(gfs_bench_shared)
gfs_inline_less(gfs_bench_shared)

foreach(bench IN LISTS benches)
  get_filename_component(name ${bench} NAME_WE)
  add_executable(${name} ${bench})
  target_link_libraries(${name} PRIVATE gfs_bench_shared gfs_embedded gfs_gossip)
  gfs_precompile(${name})
  gfs_inline_less(${name})
  add_dependencies(benchmarks ${name})
endforeach()

# For scripts/bench.
add_executable(delay_line compare/delay_line.cc)
target_link_libraries(delay_line PRIVATE gfs_flags)
add_dependencies(benchmarks delay_line)
