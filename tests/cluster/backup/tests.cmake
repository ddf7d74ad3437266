# Online backups, and their restores.
add_executable(backup_teller cluster/backup/teller.c)
target_link_libraries(backup_teller PRIVATE sherd_flags sherd PkgConfig::BSD)
add_dependencies(plain_tests backup_teller)
sherd_add_script(cluster backup SECONDS 15)
sherd_add_script(cluster backup_gaps LONG SECONDS 20)
sherd_add_script(cluster backup_bank PLAIN SECONDS 15 ARGS $<TARGET_FILE:backup_teller> 3)
sherd_add_command(cluster.backup_bank.full LONG BUSY TIMEOUT 900
  COMMAND tests/cluster/backup/backup_bank.sh $<TARGET_FILE:backup_teller> 20 --with-faults)
