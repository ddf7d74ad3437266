sherd-gateway(8) "sherd"

# NAME

sherd-gateway - serve a sherd cluster to Redis, memcached, HTTP, S3 and MQTT clients

# SYNOPSIS

@SYNOPSIS@

# DESCRIPTION

*sherd-gateway* is a client of a sherd cluster that serves it to other programs through the Redis,
memcached, HTTP, S3 and MQTT protocols.

@TEXT@

# OPTIONS

@OPTIONS@

# ENVIRONMENT

The variable beside an option sets that option. These variables stand for settings of
*sherd.conf*(5):

@VARIABLES@

# FILES

_/etc/sherd/gateway/sherd.conf_, _/etc/default/sherd-gateway_
	The configuration and the environment of the packaged service.

# EXIT STATUS

*0*
	It stopped in order, after SIGTERM or SIGINT.

*2*
	An option or the configuration is wrong.

*6*
	The environment failed, such as a port or a file.

# SEE ALSO

*sherd*(1), *sherd.conf*(5), *sherd-server*(8)

The full manual is in _share/doc/sherd/docs_ below the installation prefix. Begin with
_gateway.md_.
