# The examples as they were released. They show that programs written against those headers still compile and run.
set(programs "")
foreach(example hello_bus hello_file append_log)
  add_executable(compat_${example} ${example}.cc)
  target_link_libraries(compat_${example} PRIVATE gfs_embedded)
  gfs_precompile(compat_${example})
  gfs_inline_less(compat_${example})
  list(APPEND programs $<TARGET_FILE:compat_${example}>)
endforeach()

target_sources(compat_hello_file PRIVATE released_headers.cc)

add_test(NAME compat_released_examples
  COMMAND /bin/sh -c [["$1" && "$2" && "$3"]] sh ${programs})
set_tests_properties(compat_released_examples PROPERTIES TIMEOUT 120)
