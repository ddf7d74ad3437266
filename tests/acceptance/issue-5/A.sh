#!/bin/sh
# A.sh: 18 threads of three clients move money between accounts for five minutes of chaos: the sum
# stays in everything that a transaction read, and there is one order of all transactions.
# preset: dev
exec tests/chaos/run.sh --minutes 5 --seed 5 --tellers 6 "$@"
