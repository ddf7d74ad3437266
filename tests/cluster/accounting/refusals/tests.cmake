# What a tenant without credit may still do, and how it is refused, through each interface.
sherd_add_script(cluster no_credit LONG WAITS SECONDS 40)
