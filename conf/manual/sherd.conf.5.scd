sherd.conf(5) "sherd"

# NAME

sherd.conf - configuration of a sherd cluster

# DESCRIPTION

Each setting is shown with its default, or with an example. The sample file,
_share/doc/sherd/conf/sherd.conf_ below the installation prefix, has the same text. The defaults
are the values that it has commented out.

@SETTINGS@

# SEE ALSO

*sherd*(1), *sherd-gateway*(8), *sherd-server*(8)
