# Each example runs by itself within two seconds; the tests run them.
foreach(example hello_bus hello_file append_log)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${example}.cc)
    add_executable(${example} ${example}.cc)
    target_link_libraries(${example} PRIVATE gfs_embedded)
    gfs_precompile(${example})
    gfs_inline_less(${example})
    add_test(NAME example_${example} COMMAND ${example})
    set_tests_properties(example_${example} PROPERTIES TIMEOUT 60)
  endif()
endforeach()

if(NOT GFS_SANITIZE)
  # A scenario with the real programs; half a minute.
  gfs_process_test(example_edge_cameras edge_cameras/run.py)
endif()
