sherd_add_script(cluster gateway_http_access LONG SECONDS 12 LABELS tsan)
