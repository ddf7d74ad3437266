#compdef PROGRAM
# Completion of PROGRAM for zsh, made from the program's tables when it was built.

# For the command $1, sets the words that may come next, what its operands are, and its options.
_PROGRAM_table() {
    case $1 in
    # @TABLE@
    esac
}

_PROGRAM_next() {
    local result=1

    if (( $#followers )); then _describe command followers && result=0; fi
    if [[ $operand == \(* ]]; then compadd -- ${=operand//[()]/} && result=0; fi
    return result
}

_PROGRAM() {
    local -a followers takes help_takes places
    local operand word name awaited

    _PROGRAM_table ''
    for word in "${(@)words[2,CURRENT-1]}"; do
        if [[ -n $awaited ]]; then
            awaited=''
        elif [[ $word == -?* ]]; then
            awaited=${(M)takes:#\*${word}[=+]\[*}
        elif [[ -n ${(M)followers:#${word}:*} ]]; then
            name+=${name:+ }$word
            places+=(': :')
            _PROGRAM_table $name
            if [[ $operand == @command ]]; then
                name='' help_takes=($takes)
                _PROGRAM_table ''
            fi
        else
            break
        fi
    done

    if (( $#help_takes )); then takes=($help_takes) operand=''; fi
    if [[ $operand == _files* ]]; then
        places+=("*:file:$operand")
    elif [[ -n $name ]] || (( $#followers )); then
        places+=(': :_PROGRAM_next' '*: : false')
    fi
    _arguments -S : $takes $places
}

if [[ $funcstack[1] == _PROGRAM ]]; then _PROGRAM "$@"; else compdef _PROGRAM PROGRAM; fi
