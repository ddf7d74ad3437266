add_dependencies(tsan_tests sherd_gateway)
sherd_add_script(cluster gateway_http SECONDS 15 LABELS tsan)
sherd_add_script(cluster gateway_http_long LONG SECONDS 130 TIMEOUT 600)
