#!/bin/sh
# F.sh: who applies all changes that he is told has exactly what the store has: while clients write,
# servers die and come back; and in the end of two minutes of chaos.
# preset: dev
set -e
"${SHERD_BUILD:?names the build folder}/tests/test_cluster_watch" --full
exec tests/chaos/run.sh --minutes 2 --seed 55
