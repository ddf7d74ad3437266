# page.awk: prints the scdoc source of a man page. It copies the file `template`, and replaces each
# line such as @OPTIONS@ by a part of the listing or of a file below `root`.

# Text that scdoc is not to take for markup.
function plain(string) { return escape(string, "\\*_+") }

# The same for a whole line. Empty bold text keeps scdoc and roff from reading punctuation at its
# start as a list or a request.
function plain_line(string) {
    sub(/^ +/, "", string)
    return (string ~ /^[^a-zA-Z0-9]/ ? "**" : "") plain(string)
}

# Lines that are indented keep their form, and the others are filled.
function print_text(string, indent,    lines, count, i, is_literal, was_literal) {
    count = split(string, lines, "\n")
    for (i = 1; i <= count; i++) {
        is_literal = lines[i] ~ /^  /
        if (is_literal && !was_literal) print "\n" indent "```"
        if (!is_literal && was_literal) print indent "```\n"
        if (is_literal) print indent escape(substr(lines[i], 3), "\\`")
        else print (lines[i] == "" ? "" : indent plain_line(lines[i]))
        was_literal = is_literal
    }
    if (was_literal) print indent "```"
    print ""
}

function print_options(command,    i, key, heading) {
    for (i = 1; i <= option_count[command]; i++) {
        key = command SUBSEP i
        heading = "*" option_name[key] "*"
        if (option_letter[key] != "") heading = "*" option_letter[key] "*, " heading
        if (option_argument[key] != "") heading = heading " _" plain(option_argument[key]) "_"
        if (option_variable[key] != "") heading = heading " (" plain("$" option_variable[key]) ")"
        print heading "\n\t" plain_line(option_help[key]) "\n"
    }
}

function print_commands(    i) {
    for (i = 1; i <= commands; i++) {
        print "## " command_name[i] "\n"
        print "*" program " " command_name[i] "* " plain(command_arguments[i])
        print "\t" plain_line(command_summary[i]) "\n"
        print_options(i)
        print_text(text[i], "")
    }
}

function print_synopsis(    i) {
    for (i = 1; i <= usages; i++) print "*" program "* " plain(usage[i]) "\n"
}

function print_variables(    i) {
    for (i = 1; i <= variables; i++) print "*" plain(variable[i]) "*" (i < variables ? "," : ".")
}

function print_exit_codes(file,    line, is_inside, cells) {
    while ((getline line < file) > 0) {
        if (line ~ /^#/) is_inside = line == "## Exit codes"
        if (!is_inside || line !~ /^\| [0-9]/) continue
        gsub(/`/, "", line)
        split(line, cells, / *\| */)
        print "*" cells[2] "*\n\t" plain(cells[3] " (" cells[4] ")") "\n"
    }
}

# A paragraph of the sample configuration is a comment, followed by the settings that it explains.
function print_settings(file,    line, comment, settings, is_done) {
    getline line < file # The first line is about the sample itself.
    while (!is_done) {
        is_done = (getline line < file) <= 0
        if (is_done || line == "") {
            sub(/\+\+\n$/, "\n", settings)
            printf "%s", settings
            print_text(comment, settings == "" ? "" : "\t")
            comment = settings = ""
        } else if (line ~ /^# ---- /) {
            gsub(/^# ---- | ----$/, "", line)
            print "## " line "\n"
        } else if (line ~ /^(# )?[a-z_0-9]+ = ("[^"]*"|[^ ]+)$/ || line !~ /^#/) {
            sub(/^# /, "", line)
            settings = settings "*" plain(line) "*++\n"
        } else {
            comment = comment substr(line, 3) "\n"
        }
    }
}

END {
    while ((getline row < template) > 0) {
        if (row == "@SYNOPSIS@") print_synopsis()
        else if (row == "@TEXT@") print_text(text[0], "")
        else if (row == "@OPTIONS@") print_options(0)
        else if (row == "@COMMANDS@") print_commands()
        else if (row == "@VARIABLES@") print_variables()
        else if (row == "@EXIT_CODES@") print_exit_codes(root "/docs/cli.md")
        else if (row == "@SETTINGS@") print_settings(root "/conf/sherd.conf")
        else print row
    }
}
