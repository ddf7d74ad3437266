sherd_add_script(cluster gateway_http_access SECONDS 12 LABELS tsan)
