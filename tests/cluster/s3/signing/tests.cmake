sherd_add_script(cluster s3_signing)
sherd_add_command(cluster.s3_signing_secure PLAIN
  COMMAND ${CMAKE_CURRENT_LIST_DIR}/s3_signing.sh ARGS --secure)
