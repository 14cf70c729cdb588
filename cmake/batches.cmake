# gfs_batches(TARGET SOURCES): with GFS_BATCHES, replaces the sources in the variable SOURCES by files that include several
# of them each (batches.py). Headers and templates are the larger part of what the compiler does for a file of ours, and
# a batch needs them once.
function(gfs_batches target variable)
  if(NOT GFS_BATCHES)
    return()
  endif()
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/cmake/batches.py)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  set(files 135)
  if(GFS_SANITIZE OR target MATCHES "_test$|^gfs_sim$")  # these need more memory for each file
    set(files 100)
  elseif(target STREQUAL "gfs_cli_commands")  # its files are small
    set(files 175)
  endif()
  execute_process(
    COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/cmake/batches.py ${PROJECT_SOURCE_DIR}
      ${CMAKE_BINARY_DIR}/batches/${target} ${files} ${${variable}}
    OUTPUT_VARIABLE batches COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX REPLACE "\n" ";" batches "${batches}")
  list(FILTER batches EXCLUDE REGEX "^$")
  set(${variable} ${batches} PARENT_SCOPE)
endfunction()
