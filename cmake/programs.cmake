# gfs-master, gfs-chunkserver, gfs-cli, gfs-mount and gfs-s3. With GFS_ONE_PROGRAM they are one file that is told by its
# name which of them it is (base/runtime/program.h): each alone has nearly the size of all.
option(GFS_ONE_PROGRAM "One file for all programs, and links to it; packages have it" OFF)

function(gfs_program name)
  cmake_parse_arguments(PROGRAM "" "" "MAIN;LINK" ${ARGN})
  add_executable(${name} base/runtime/main.cc ${PROGRAM_MAIN})
  target_link_libraries(${name} PRIVATE ${PROGRAM_LINK})
  gfs_precompile(${name})
  gfs_inline_less(${name})
endfunction()

if(GFS_ONE_PROGRAM)
  # Without the daemons' allocator, which takes 10 ms to start: gfs-cli would take twice as long. Their services load it.
  gfs_program(gfs-cli MAIN master/main.cc chunkserver/main.cc client_cli/cli/main.cc client_cli/mount/fuse/main.cc
    client_cli/s3/server/main.cc LINK gfs_cli_commands gfs_mount_fuse gfs_s3_server)
  file(MAKE_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  foreach(name gfs-master gfs-chunkserver gfs-mount gfs-s3)
    file(CREATE_LINK gfs-cli ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${name} SYMBOLIC)
  endforeach()
else()
  gfs_program(gfs-master MAIN master/main.cc LINK gfs_master gfs_lib_cli gfs_lib_malloc)
  gfs_program(gfs-chunkserver MAIN chunkserver/main.cc LINK gfs_chunkserver gfs_lib_cli gfs_lib_malloc)
  gfs_program(gfs-cli MAIN client_cli/cli/main.cc LINK gfs_cli_commands)
  gfs_program(gfs-mount MAIN client_cli/mount/fuse/main.cc LINK gfs_mount_fuse gfs_embedded)
  gfs_program(gfs-s3 MAIN client_cli/s3/server/main.cc LINK gfs_s3_server)
endif()
