#!/bin/sh
# B.sh: sherd-bench runs YCSB's workload files a to f, and prints what scripts that know YCSB expect.
# The test writes the files itself, with the properties of the published ones.
# preset: release
exec tests/cluster/bench/bench.sh
