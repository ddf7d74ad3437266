# Users with limited rights get past what other clients have left undecided.
sherd_add_script(cluster limited_users PLAIN WAITS SECONDS 12)
