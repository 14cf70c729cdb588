# What real daemons show and send. The page, and the files of examples/monitoring: scripts/campaign --only monitoring.
if(GFS_SANITIZE)
  return()
endif()
foreach(name browse http trace verbs webhook)
  gfs_process_test(monitoring_${name} ${name}_test.py)
endforeach()
