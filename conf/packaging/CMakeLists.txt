# The Debian packages, one for each component of the installation.
