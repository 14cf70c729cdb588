# One libFuzzer program per fuzz_*.cc, in the fuzz preset only. Their seeds are in corpus/NAME:
#   build/fuzz/bin/fuzz_codec -max_total_time=60 /tmp/found tests/fuzz/corpus/codec
add_custom_target(fuzz_targets)
if(NOT GFS_FUZZ)
  return()
endif()

# The libraries are instrumented, too: without their coverage a fuzzer finds nothing.
target_compile_options(gfs_flags INTERFACE -fsanitize=fuzzer-no-link)

file(GLOB fuzzers CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz_*.cc)
foreach(fuzzer IN LISTS fuzzers)
  get_filename_component(name ${fuzzer} NAME_WE)
  add_executable(${name} ${fuzzer})
  target_link_libraries(${name} PRIVATE gfs_embedded gfs_s3)
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  gfs_precompile(${name})
  add_dependencies(fuzz_targets ${name})
endforeach()
