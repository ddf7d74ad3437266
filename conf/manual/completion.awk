# completion.awk: prints the completion script of `program` for `shell`. It copies the file
# `template`, and replaces the line "# @TABLE@" by a case for each command and group of commands.

function quote(string) {
    gsub(/'/, "'\"'\"'", string)
    return "'" string "'"
}

# What to offer for an argument: @file, @folder, choices as a|b, or nothing.
function offer(argument, choices) {
    if (choices != "") return choices
    if (argument ~ /FILE|PATH/) return "@file"
    return argument ~ /DIR/ ? "@folder" : ""
}

function zsh_action(offered) {
    if (offered == "@file") return "_files"
    if (offered == "@folder") return "_files -/"
    gsub(/\|/, " ", offered)
    return offered == "" ? " " : "(" offered ")"
}

function option_entry(key, form,    argument, offered, entry) {
    argument = option_argument[key]
    offered = offer(argument, option_choices[key])
    if (shell == "bash") return quote(form (argument == "" ? "" : "=" offered))
    entry = "*" form (argument == "" ? "" : form ~ /^--/ ? "=" : "+")
    entry = entry "[" escape(option_help[key], "\\[]$`") "]"
    if (argument != "") entry = entry ":" escape(argument, ":") ":" zsh_action(offered)
    return quote(entry)
}

# The options of `owner`, but for those that `command` replaces or refuses.
function print_options(owner, command,    i, key) {
    for (i = 1; i <= option_count[owner]; i++) {
        key = owner SUBSEP i
        if (owner != command && (command, option_name[key]) in hides) continue
        print "            " option_entry(key, option_name[key])
        if (option_letter[key] != "") print "            " option_entry(key, option_letter[key])
    }
}

function operand_offer(command,    words) {
    split(command_arguments[command], words, " ")
    gsub(/[][.]/, "", words[1])
    if (words[1] == "COMMAND") return "@command"
    return offer(words[1], words[1] ~ /^[a-z|]+$/ ? words[1] : "")
}

function print_case(name,    command, operand) {
    command = name in number ? number[name] : 0
    operand = operand_offer(command)
    if (shell == "zsh" && operand != "@command") operand = zsh_action(operand)
    print "    " quote(name) ")"
    print "        followers=(" followers[name] ")"
    print "        operand=" quote(operand)
    print "        takes=("
    print_options(0, command)
    if (command != 0) print_options(command, command)
    print "        ) ;;"
}

# Notes that `word` may follow `parent`, and returns the name that the two make.
function add_word(parent, word,    name, summary) {
    name = (parent == "" ? "" : parent " ") word
    if (name in is_known) return name
    is_known[name] = 1
    names[++name_count] = name
    summary = name in number ? command_summary[number[name]] : "a group of commands"
    followers[parent] = followers[parent] " " quote(shell == "zsh" ? word ":" summary : word)
    return name
}

function print_table(    i, words) {
    for (i = 1; i <= commands; i++) number[command_name[i]] = i
    for (i = 1; i <= commands; i++) {
        split(command_name[i], words, " ")
        add_word("", words[1])
        if (words[2] != "") add_word(words[1], words[2])
    }
    print_case("")
    for (i = 1; i <= name_count; i++) print_case(names[i])
}

END {
    while ((getline row < template) > 0) {
        gsub(/PROGRAM/, program, row)
        if (row ~ /# @TABLE@/) print_table()
        else print row
    }
}
