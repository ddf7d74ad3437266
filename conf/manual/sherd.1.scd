sherd(1) "sherd"

# NAME

sherd - use and administer an erasure-coded storage cluster

# SYNOPSIS

*sherd* _COMMAND_ [_WORD_...] [_OPTION_...]

# DESCRIPTION

*sherd* reads and writes the values of a sherd cluster, manages its namespaces and users, and
reports its health. It also runs clusters on this machine. Unless an option or the environment
names another cluster, it uses the one that *sherd cluster up* starts.

# OPTIONS

These options may stand before or after the command. All words after *--* are operands.

@OPTIONS@

# COMMANDS

@COMMANDS@

# EXIT STATUS

@EXIT_CODES@

# ENVIRONMENT

*SHERD_CONF*, *SHERD_CREDENTIAL*
	The defaults of *--conf* and *--credential*.

*SHERD_GATEWAY_URL*
	The default of *--url*, the gateway that *sherd search* asks.

*SHERD_SERVER*, *SHERD_GATEWAY*
	The programs that a local cluster runs.

*XDG_STATE_HOME*
	Local clusters live in its subfolder _sherd_. The default is _~/.local/state_.

# SEE ALSO

*sherd-bench*(1), *sherd.conf*(5), *sherd-gateway*(8), *sherd-server*(8)

The full manual is in _share/doc/sherd/docs_ below the installation prefix. Begin with _cli.md_.
