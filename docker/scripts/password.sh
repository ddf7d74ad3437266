#!/bin/sh
# password.sh NAME: prints the password in NAME.key, which `sherd user add NAME` wrote.
set -eu

if [ $# -ne 1 ]; then
    echo "usage: password NAME" >&2
    exit 2
fi
if [ ! -f "$1.key" ]; then
    echo "There is no $1.key. 'sherd user add $1 --role ROLE' writes it." >&2
    exit 1
fi
sed -n 's/.*password = "\(.*\)"/\1/p' "./$1.key" | grep .
