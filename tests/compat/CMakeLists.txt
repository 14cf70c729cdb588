# Stored data and documented interfaces: README.md says what is compared, and how to add to it.
find_package(Python3 REQUIRED COMPONENTS Interpreter)

if(NOT GFS_SANITIZE)  # once is enough: sources, bytes and output are the same in every build
  foreach(name surface settings reader abi)
    add_test(NAME compat_${name} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
    set_tests_properties(compat_${name} PROPERTIES TIMEOUT 120)
  endforeach()
  add_test(NAME tidy_catalogue COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/tests/tidy/catalogue.py ${PROJECT_SOURCE_DIR})

  add_library(compat_clock MODULE clock.c)
  set_target_properties(compat_clock PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  foreach(name archive output)
    gfs_process_test(compat_${name} ${name}_test.py)
  endforeach()
  set_tests_properties(compat_archive PROPERTIES TIMEOUT 1200)  # it reads every archive several times, beside other tests
endif()
