# listing.awk: reads the listing that README.md describes, for page.awk and completion.awk.
# Commands are numbered from 1. Number 0 is the program itself, whose options every command takes.

BEGIN { FS = "\t"; commands = 0 }

$1 == "command" {
    command_name[++commands] = $2
    command_arguments[commands] = $3
    command_summary[commands] = $4
}

$1 == "option" {
    key = commands SUBSEP (++option_count[commands])
    split($2, forms, " ")
    option_name[key] = forms[1]
    option_letter[key] = forms[2]
    option_argument[key] = $3
    option_help[key] = $4
    option_choices[key] = $5
    option_variable[key] = $6
    hides[commands, forms[1]] = 1
}

$1 == "without" { hides[commands, $2] = 1 }
$1 == "text" { text[commands] = text[commands] $2 "\n" }
$1 == "usage" { usage[++usages] = $2 }
$1 == "variable" { variable[++variables] = $2 }

# Puts a backslash before each of the given characters.
function escape(string, characters,    result, i, character) {
    for (i = 1; i <= length(string); i++) {
        character = substr(string, i, 1)
        result = result (index(characters, character) ? "\\" : "") character
    }
    return result
}
