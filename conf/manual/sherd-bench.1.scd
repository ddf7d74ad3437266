sherd-bench(1) "sherd"

# NAME

sherd-bench - measure a sherd cluster

# SYNOPSIS

*sherd-bench* _COMMAND_ [_OPTION_...]

# DESCRIPTION

*sherd-bench* runs workloads against a sherd cluster, compares it with other stores, and measures
its parts. Its workloads write keys, and some commands kill servers, so use a test cluster.

@TEXT@

# OPTIONS

@OPTIONS@

# COMMANDS

@COMMANDS@

# SEE ALSO

*sherd*(1), *sherd.conf*(5)

The full manual is in _share/doc/sherd/docs_ below the installation prefix. Begin with
_benchmarking.md_.
