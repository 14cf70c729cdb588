# libgfs as its users have it. Installs this build, so nothing of it may be built at the same time.
if(GFS_SANITIZE)
  return()
endif()
find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(part Configured Built)
  string(TOLOWER library_fetched_${part} name)
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -u ${CMAKE_CURRENT_SOURCE_DIR}/fetch_test.py ${part})
  set_tests_properties(${name} PROPERTIES
    ENVIRONMENT "GFS_BIN=${CMAKE_BINARY_DIR}/bin;GFS_SOURCE=${PROJECT_SOURCE_DIR}" TIMEOUT 3600)
endforeach()
set_tests_properties(library_fetched_built PROPERTIES LABELS campaign)  # builds libgfs twice
gfs_process_test(library library_test.py)
gfs_process_test(python python_test.py)
gfs_process_test(python_fsspec fsspec_test.py)
gfs_process_test(python_worker worker_test.py)
gfs_process_test(arrivals arrivals_test.py)
gfs_process_test(library_javascript javascript_test.py)
add_test(NAME library_capabilities COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/capabilities_test.py)
