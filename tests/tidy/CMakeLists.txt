# The structure of the source tree, read from the source lines.
find_program(PYTHON3 python3 REQUIRED)
add_test(NAME tidy_includes COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/tidy.py ${PROJECT_SOURCE_DIR})
add_test(NAME tidy_finds_what_it_should COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/tidy_test.py)
add_test(NAME tidy_batches COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/batches_test.py)
add_test(NAME tidy_protocol COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/protocol.py ${PROJECT_SOURCE_DIR})
foreach(name clang_tidy mutants summary)
  add_test(NAME tidy_${name} COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
endforeach()
