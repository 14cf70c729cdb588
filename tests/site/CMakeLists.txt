# A short run of the site test (README.md). scripts/campaign runs it for longer, with other seeds.
if(GFS_SANITIZE)
  return()
endif()
gfs_process_test(site site_test.py --seed 46)  # its first two rounds have three kinds of power cut
set_tests_properties(site PROPERTIES TIMEOUT 1200)  # the test has a lower limit of its own, and then reports its logs
foreach(share RANGE 1 3)
  gfs_process_test(site_rules_share_${share} rules_test.py)
  set_property(TEST site_rules_share_${share} APPEND PROPERTY ENVIRONMENT GFS_E2E_SHARE=${share})
  set_tests_properties(site_rules_share_${share} PROPERTIES TIMEOUT 1200)
endforeach()
gfs_process_test(site_differential differential_test.py --seed 1 --operations 400 --lanes 4)
gfs_process_test(site_steady_state steady_state_test.py)
