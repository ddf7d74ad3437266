# The commands for tenants, credit and costs, on real servers.
sherd_add_script(cluster tenant_commands LONG WAITS SECONDS 40)
