sherd-server(8) "sherd"

# NAME

sherd-server - run one node of a sherd cluster

# SYNOPSIS

@SYNOPSIS@

# DESCRIPTION

*sherd-server* stores the shards of one node, serves them to clients, and rebuilds those that are
lost. One server of each cluster also carries the keeper, which is the cluster's controller.

@TEXT@

# OPTIONS

@OPTIONS@

# ENVIRONMENT

The variable beside an option sets that option. These variables stand for settings of
*sherd.conf*(5):

@VARIABLES@

# FILES

_/etc/sherd/server/sherd.conf_, _/etc/default/sherd-server_
	The configuration and the environment of the packaged service.

_/var/lib/sherd_
	The default folder of the data.

# EXIT STATUS

*0*
	It stopped in order, after SIGTERM or SIGINT.

*2*
	An option or the configuration is wrong.

*6*
	The environment failed, such as a port or a file.

# SEE ALSO

*sherd*(1), *sherd.conf*(5), *sherd-gateway*(8)

The full manual is in _share/doc/sherd/docs_ below the installation prefix. Begin with
_operations.md_.
