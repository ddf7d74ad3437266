# Completion of PROGRAM for bash, made from the program's tables when it was built.

# For the command $1, sets the words that may come next, what its operands are, and its options.
_PROGRAM_table() {
    case $1 in
    # @TABLE@
    esac
}

# Offers @file, @folder or the choices a|b for the word $2.
_PROGRAM_offer() {
    case $1 in
    @file) compopt -o default ;;
    @folder) compopt -o dirnames ;;
    *) mapfile -t COMPREPLY < <(compgen -W "${1//|/ }" -- "$2") ;;
    esac
}

_PROGRAM() {
    local line=${COMP_LINE:0:COMP_POINT} words=() followers=() takes=() operand word entry
    local name='' awaited='' operands=0 is_help='' has_ended=''
    COMPREPLY=()

    # Bash also splits words at '=' and ':', so join the parts that no blank separates.
    for word in "${COMP_WORDS[@]:0:COMP_CWORD+1}"; do
        if [[ ${#words[@]} == 0 || $line == [[:space:]]* ]]; then words+=(''); fi
        line=${line#"${line%%[![:space:]]*}"}
        words[-1]+=${line:0:${#word}}
        line=${line:${#word}}
    done

    _PROGRAM_table ''
    for word in "${words[@]:1:${#words[@]}-2}"; do
        if [[ $awaited ]]; then
            awaited=''
        elif [[ ! $has_ended && $word == -- ]]; then
            has_ended=yes
        elif [[ ! $has_ended && $word == -?* ]]; then
            if [[ " ${takes[*]}" == *" $word="* ]]; then awaited=$word; fi
        elif [[ $operands == 0 && " ${followers[*]} " == *" $word "* ]]; then
            name+=${name:+ }$word
            _PROGRAM_table "$name"
            if [[ $operand == @command && ! $is_help ]]; then
                name='' is_help=yes
                _PROGRAM_table ''
            fi
        else
            operands=$((operands + 1))
        fi
    done

    word=${words[-1]}
    if [[ ! $awaited && ! $has_ended && $word == --*=* ]]; then
        awaited=${word%%=*} word=${word#*=}
    fi
    if [[ $awaited ]]; then
        for entry in "${takes[@]}"; do
            if [[ $entry == "$awaited="* ]]; then _PROGRAM_offer "${entry#*=}" "$word"; fi
        done
    elif [[ ! $has_ended && $word == -* || ! $name && ${#followers[@]} == 0 ]]; then
        if [[ $is_help ]]; then _PROGRAM_table help; fi
        _PROGRAM_offer "${takes[*]%%=*}" "$word"
    elif [[ $operand == @f* ]]; then
        if [[ ! $is_help ]]; then _PROGRAM_offer "$operand" "$word"; fi
    elif [[ $operands == 0 ]]; then
        if [[ $is_help ]]; then operand=''; fi
        _PROGRAM_offer "${followers[*]} $operand" "$word"
    fi
}

complete -F _PROGRAM PROGRAM
