sherd_add_script(cluster shared_keeper WAITS SECONDS 8)
sherd_add_script(cluster local_etcd WAITS SECONDS 20)
sherd_add_script(cluster init_etcd WAITS SECONDS 12)
