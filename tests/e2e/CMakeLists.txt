# Real processes on loopback, driven through gfs-cli.
if(GFS_SANITIZE)
  return()  # time and messages between processes are tested once, in the release build
endif()
add_executable(e2e_overwriter overwriter.cc)
target_link_libraries(e2e_overwriter PRIVATE gfs_client)
gfs_precompile(e2e_overwriter)
gfs_inline_less(e2e_overwriter)
add_custom_target(e2e_programs DEPENDS gfs-master gfs-chunkserver gfs-cli gfs-mount gfs-s3 gfs e2e_overwriter)

# gfs_e2e(NAME SCRIPT [ARGUMENT...]): a test whose arguments choose classes or methods of the script.
function(gfs_e2e name script)
  gfs_process_test(e2e_${name} ${script}_test.py ${ARGN})
endfunction()

foreach(name append_chaos bad_input cluster collection disks events gossip kill_chunkserver kill_master masters
        mirror names old_directory oversized_input sandbox service
        shadow slow_link start stopped_primary trash)
  gfs_e2e(${name} ${name})
endforeach()

# Scripts with several long tests have one entry for each class.
gfs_e2e(partition_stopped partition StoppedServer)
gfs_e2e(partition_stopped_of_three partition StoppedServerOfThree)
gfs_e2e(partition_cannot_hear partition Partitions.test_P04_a_primary_that_cannot_hear_the_master_is_replaced)
gfs_e2e(partition_cannot_be_heard partition Partitions.test_P04_a_primary_that_the_master_cannot_hear_is_replaced)
gfs_e2e(partition_slow_link partition Partitions.test_a_server_with_a_slow_and_lossy_link_is_not_lost)
gfs_e2e(repair_five_servers repair FiveServers)
gfs_e2e(repair_three_servers repair ThreeServers)
gfs_e2e(snapshot_verbs snapshot Verbs)
gfs_e2e(snapshot_busy_tree snapshot OneMoment)
set_property(TEST e2e_snapshot_busy_tree APPEND PROPERTY ENVIRONMENT "GFS_E2E_FILES=2000")  # scripts/campaign: 10,000

gfs_e2e(content content/content)  # scripts/campaign has the long run
gfs_e2e(congestion congestion)
gfs_e2e(live_events live_events)
gfs_e2e(work work)
gfs_e2e(damaged_files damaged_files)
gfs_e2e(network_machines network Boards.test_a_cluster_on_six_machines
        Boards.test_a_board_with_a_new_address_is_found)
gfs_e2e(network_changes network Boards.test_a_server_whose_packets_to_the_master_are_lost_is_replaced
        Boards.test_the_master_is_found_by_its_name_at_another_address)

# Three masters with keys. scripts/campaign runs group/power_loss_test.py.
gfs_e2e(group_commands group/commands Coverage MachineOff)
gfs_e2e(group_limited_key group/commands LimitedKey)
gfs_e2e(group_key_files group/key_files)
gfs_e2e(group_local_socket group/local_socket)
gfs_e2e(group_joining group/joining)
gfs_e2e(group_recovery group/recovery)
gfs_e2e(group_timing group/timing)
gfs_e2e(group_readiness group/readiness Readiness)
gfs_e2e(group_machines group/readiness Machines)
gfs_e2e(group_lifecycle group/machines)

gfs_e2e(webhook event_commands)
gfs_e2e(delivery_http delivery Http Live)
gfs_e2e(delivery_mqtt delivery Mqtt Manual)
gfs_e2e(delivery_selection delivery Selection StartTime)
gfs_e2e(delivery_faults delivery Faults)
gfs_e2e(protecting_data protecting_data)
gfs_e2e(manual_start manual_start)

gfs_e2e(files_commands files/commands)
gfs_e2e(files_copies files/copies)
gfs_e2e(files_locked_snapshots files/locked_snapshots MisusedKey)
gfs_e2e(files_locked_snapshots_commands files/locked_snapshots Commands)
gfs_e2e(files_lost_chunks files/lost_chunks)
gfs_e2e(files_offsets files/offsets)
gfs_e2e(files_packs files/packs)
gfs_e2e(files_races files/races)

gfs_e2e(mount mount)
gfs_e2e(mounted_recovery mounted/recovery)
gfs_e2e(mounted_expiry mounted/expiry)
gfs_e2e(mounted_workers mounted/workers)
gfs_e2e(mounted_two_mounts mounted/two_mounts)
gfs_e2e(mounted_undelete mounted/undelete)
gfs_e2e(mounted_links mounted/links)
gfs_e2e(mounted_idle mounted/idle)
gfs_e2e(mounted_writes mounted/writes Writes)
gfs_e2e(mounted_ranges mounted/ranges)
gfs_e2e(mounted_full mounted/writes FullCluster)
gfs_e2e(mounted_mirror_databases mounted/mirror Databases)
gfs_e2e(mounted_mirror_files mounted/mirror Files)
gfs_e2e(mounted_mirror_disk mounted/mirror SmallDisk)
gfs_e2e(mounted_mirror_restored mounted/mirror Restored)
gfs_e2e(mounted_commands mounted/commands)  # scripts/campaign runs the other scripts in mounted/

gfs_e2e(s3_objects s3/objects)
gfs_e2e(s3_versions s3/versions)
gfs_e2e(s3_protocol s3/protocol)
gfs_e2e(s3_applications s3/applications)
gfs_e2e(s3_unattended s3/unattended)
gfs_e2e(s3_page s3/page)  # scripts/campaign runs s3/page_browser_test.py
gfs_e2e(s3_features s3/features)  # scripts/campaign runs s3/clients_test.py

gfs_e2e(lost_master_backup lost_master/lost_master Backup)
gfs_e2e(lost_master_restored_files lost_master/restored_files)
gfs_e2e(lost_master_continuous_backup lost_master/continuous_backup)
gfs_e2e(lost_master_restored_programs lost_master/restored_programs RestoredPrograms)
gfs_e2e(lost_master_writes_in_place lost_master/restored_programs WritesInPlace)
gfs_e2e(lost_master_late_servers lost_master/restored_programs LateServers)
gfs_e2e(lost_master_shadow lost_master/lost_master Shadow)

gfs_e2e(local_sharing local Sharing)
gfs_e2e(local_load local Load)
gfs_e2e(demo demo)
gfs_e2e(readme readme)
set_tests_properties(e2e_readme PROPERTIES RUN_SERIAL ON TIMEOUT 900)  # it builds in this folder

gfs_e2e(languages languages)
gfs_e2e(lost_master_keyed lost_master/keyed_shadow KeyedShadow)
gfs_e2e(keys_sockets keys Sockets)
gfs_e2e(keys_limited keys Limited)
gfs_e2e(keys_running keys Running)
gfs_e2e(keys_machines keys Boards)

# Both install the JavaScript example into one folder.
set_property(TEST e2e_languages e2e_keys_sockets APPEND PROPERTY RESOURCE_LOCK javascript)
