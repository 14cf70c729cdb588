# The Debian package on a machine of its own. scripts/campaign --only package makes the package first.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(name package boards fstab cameras upgrade upgraded_mounts programs wheel tarball image)
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -u ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(${name} PROPERTIES LABELS campaign SKIP_RETURN_CODE 77 TIMEOUT 1200)
endforeach()

add_test(NAME manual_pages COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/manual_test.py)
set_tests_properties(manual_pages PROPERTIES ENVIRONMENT "GFS_BIN=${CMAKE_BINARY_DIR}/bin" TIMEOUT 120)
add_test(NAME settings_comments COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/settings_comments_test.py)
