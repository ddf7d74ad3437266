sherd_add_script(cluster s3_clients SECONDS 12)
sherd_add_script(cluster s3_debian_clients PLAIN BUSY SECONDS 60 TIMEOUT 600)
sherd_add_command(cluster.s3_debian_clients_tls LONG BUSY SECONDS 60 TIMEOUT 600
  COMMAND ${CMAKE_CURRENT_LIST_DIR}/s3_debian_clients.sh --tls)
sherd_add_script(cluster s3_current_clients LONG BUSY SECONDS 90 TIMEOUT 900)
sherd_add_script(cluster s3_bench LONG BUSY SECONDS 20)
sherd_add_script(cluster s3_comparison LONG BUSY SECONDS 20)
