sherd_add_script(cluster listening)
sherd_add_script(cluster handshakes SECONDS 8)
if(NOT SHERD_SANITIZE)
  sherd_add_command(cluster.handshakes.long LONG SERIAL LABELS release
    COMMAND tests/cluster/security/handshakes/handshakes.sh --full)
endif()
