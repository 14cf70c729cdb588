# libgfs: the C library. Only the functions of gfs.h are seen from outside; all other code in it is its own.
if(GFS_SANITIZE)
  return()  # the sanitizers' own functions are in programs only
endif()
file(GLOB sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/client_cli/c/*.cc)
gfs_batches(gfs sources)
add_library(gfs SHARED ${sources})
add_library(gfs::gfs ALIAS gfs)
target_link_libraries(gfs PRIVATE gfs_transfer)
target_link_options(gfs PRIVATE -Wl,--version-script=${PROJECT_SOURCE_DIR}/client_cli/c/gfs.map -Wl,--no-undefined
                                -Wl,--gc-sections -Wl,-z,nodelete)
set_target_properties(gfs PROPERTIES SOVERSION 1 LINK_DEPENDS ${PROJECT_SOURCE_DIR}/client_cli/c/gfs.map
                                     LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)
if(NOT GFS_LIBRARY_ONLY)  # an application installs the file alone, without links to it
  set_target_properties(gfs PROPERTIES VERSION 1.${PROJECT_VERSION})
endif()
target_include_directories(gfs INTERFACE ${PROJECT_SOURCE_DIR}/client_cli/c)
gfs_precompile(gfs)
gfs_inline_less(gfs)

include(GNUInstallDirs)
install(TARGETS gfs LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT library NAMELINK_COMPONENT development)
install(FILES client_cli/c/gfs.h client_cli/c/gfs.hpp DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT development)

set(GFS_CONFIG_DIR ${CMAKE_INSTALL_LIBDIR}/cmake/gfs)
file(RELATIVE_PATH GFS_PREFIX_FROM_CONFIG /${GFS_CONFIG_DIR} /)
configure_file(cmake/gfsConfig.cmake.in ${CMAKE_BINARY_DIR}/gfsConfig.cmake @ONLY)
file(RELATIVE_PATH GFS_PREFIX_FROM_PC /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
configure_file(cmake/gfs.pc.in ${CMAKE_BINARY_DIR}/gfs.pc @ONLY)
include(CMakePackageConfigHelpers)
write_basic_package_version_file(${CMAKE_BINARY_DIR}/gfsConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${CMAKE_BINARY_DIR}/gfsConfig.cmake ${CMAKE_BINARY_DIR}/gfsConfigVersion.cmake
        DESTINATION ${GFS_CONFIG_DIR} COMPONENT development)
install(FILES ${CMAKE_BINARY_DIR}/gfs.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT development)
