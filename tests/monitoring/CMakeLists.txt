# What real daemons show and send. The page, and the files of examples/monitoring: scripts/campaign --only monitoring.
if(GFS_SANITIZE)
  return()
endif()
set(lock 0)
foreach(name http trace verbs webhook)
  # Debian's own Python has Debian's packages.
  add_test(NAME monitoring_${name} COMMAND /usr/bin/python3 -u ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(monitoring_${name} PROPERTIES
    ENVIRONMENT "GFS_BIN=${CMAKE_BINARY_DIR}/bin;GFS_SOURCE=${PROJECT_SOURCE_DIR}"
    TIMEOUT 300 COST 1000 RESOURCE_LOCK cluster_${lock})
  math(EXPR lock "1 - ${lock}")
endforeach()
