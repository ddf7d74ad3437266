#!/bin/sh
# generate.sh PAGE [PROGRAM]: writes the man page PAGE, such as sherd.1, into the current folder.
# With the path of a program it lists the program's tables first, and also writes its completions.
set -eu
here=$(dirname "$0")
page=$1
name=${page%.*}

# The leak checker cannot run under a tracer, as in some build sandboxes. The tests look for leaks.
export PROGRAM="${2:-}" ASAN_OPTIONS=detect_leaks=0 LC_ALL=C

case $name in
sherd.conf) : >"$name.listing" ;;
sherd) "$PROGRAM" help --tables >"$name.listing" ;;
sherd-bench) awk -f "$here/bench_listing.awk" >"$name.listing" ;;
*) "${CMAKE:-cmake}" -DPROGRAM="$PROGRAM" -DOUTPUT="$name.listing" -P "$here/daemon_listing.cmake" ;;
esac

fill() { # SCRIPT TEMPLATE
    awk -v program="$name" -v root="$here/../.." -v template="$here/$2" -v shell="${2##*.}" \
        -f "$here/listing.awk" -f "$here/$1" "$name.listing"
}

if [ -n "$PROGRAM" ]; then
    mkdir -p bash zsh
    fill completion.awk template.bash >"bash/$name"
    fill completion.awk template.zsh >"zsh/_$name"
fi
fill page.awk "$page.scd" >"$page.filled"
"${SCDOC:-scdoc}" <"$page.filled" >"$page.new"
mv "$page.new" "$page"
