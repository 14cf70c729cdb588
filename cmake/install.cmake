# What `cmake --install` puts where: the programs. cmake/libgfs.cmake adds the library.
include(GNUInstallDirs)
install(PROGRAMS $<TARGET_FILE:gfs-cli> ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/gfs-master
  ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/gfs-chunkserver ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/gfs-mount
  ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/gfs-s3 DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT programs)
