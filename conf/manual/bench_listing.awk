# bench_listing.awk: turns the help texts of sherd-bench, whose path is in the variable PROGRAM of
# the environment, into the listing that README.md describes.

# Reads the lines of a help text, and returns how many there are.
function read_help(command, lines,    call, count, line) {
    call = "\"$PROGRAM\" " command " --help"
    while ((call | getline line) > 0) lines[++count] = line
    if (close(call) != 0 || count == 0) exit 1
    return count
}

# A line such as "  --workload NAME    -w: a, b or c (default: a)".
function list_option(line,    name, argument, choices) {
    match(line, /--[^ ]+/)
    name = substr(line, RSTART, RLENGTH)
    line = substr(line, RSTART + RLENGTH + 1)
    if (match(line, /^[^ ]+( [A-Z]+)* /)) argument = substr(line, 1, RLENGTH - 1)
    line = substr(line, length(argument) + 1)
    sub(/^ +/, "", line)
    if (line ~ /^-[a-zA-Z]: /) {
        name = name " " substr(line, 1, 2)
        line = substr(line, 5)
    }
    if (argument ~ /^[a-z]+$/) choices = argument
    if (argument != "" && match(line, /(^|: )([a-z-]+, )+[a-z-]+ or [a-z-]+/)) {
        choices = substr(line, RSTART, RLENGTH)
        sub(/^: /, "", choices)
        gsub(/, | or /, "|", choices)
    }
    if (name != "--help") print "option", name, argument, line, choices
}

function list_command(name,    lines, count, i) {
    count = read_help(name, lines)
    sub(/.*\] ?/, "", lines[1])
    print "command", name, lines[1], lines[2]
    for (i = 4; i <= count && lines[i] != ""; i++) list_option(lines[i])
    while (++i <= count) print "text", lines[i]
}

BEGIN {
    OFS = "\t"
    total = read_help("", overview)
    for (end = 3; end <= total && overview[end] != ""; end++) continue
    print "option", "--help -h", "", "list the commands, or the options of one"
    for (row = end + 1; row <= total; row++) print "text", overview[row]
    for (row = 3; row < end; row++) {
        split(overview[row], words, " ")
        list_command(words[1])
    }
}
