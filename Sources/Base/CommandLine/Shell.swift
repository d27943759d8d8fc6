/// A shell for which there is a completion script.
///
/// A script knows no command and no option. At each TAB it runs `PROGRAM __complete WORD…` and shows `Completion.text`,
/// so it stays correct when the program is upgraded.
package enum Shell: String, CaseIterable, Sendable {
    case bash, zsh, fish

    /// The first argument with which a script asks the program for completions.
    package static let request = "__complete"

    package func script(for program: String) -> String {
        switch self {
        case .bash: Self.bash(program)
        case .zsh: Self.zsh(program)
        case .fish: Self.fish(program)
        }
    }

    private static func bash(_ program: String) -> String {
        #"""
        # bash completion for \#(program)
        _\#(program)() {
            local line=${COMP_LINE:0:COMP_POINT} words=() word kind
            # bash splits words at = and :, so parts without a space between them are joined again.
            for word in "${COMP_WORDS[@]:0:COMP_CWORD+1}"; do
                if [[ ${#words[@]} -eq 0 || $line == [[:space:]]* ]]; then words+=(""); fi
                line=${line#"${line%%[![:space:]]*}"}
                words[${#words[@]}-1]+=${line:0:${#word}}
                line=${line:${#word}}
            done
            # bash replaces only the part $2 of the last word.
            words[${#words[@]}-1]=${words[${#words[@]}-1]#[\"\']}
            local kept=${words[${#words[@]}-1]%"$2"}
            COMPREPLY=()
            {
                read -r kind
                while IFS=$'\t' read -r word _; do COMPREPLY+=("${word#"$kept"}"); done
            } < <("${1/#\~/$HOME}" \#(request) "${words[@]:1}" 2>/dev/null)
            if [[ $kind == files ]]; then compopt -o default; fi
            if [[ ${#COMPREPLY[@]} -eq 1 && ${COMPREPLY[0]} == *= ]]; then compopt -o nospace; fi
        }
        complete -F _\#(program) \#(program)

        """#
    }

    private static func zsh(_ program: String) -> String {
        #"""
        #compdef \#(program)
        _\#(program)() {
            local -a lines whole open
            local line
            lines=("${(@f)$(${~words[1]} \#(request) "${(@Q)words[2,CURRENT-1]}" "${(Q)PREFIX}" 2>/dev/null)}")
            for line in "${(@)lines[2,-1]}"; do
                if [[ $line == *= ]]; then open+=("$line"); else whole+=("${${line//:/\\:}/$'\t'/:}"); fi
            done
            (( $#whole )) && _describe \#(program) whole
            (( $#open )) && compadd -S '' -a open
            if [[ $lines[1] == files ]]; then
                compset -P '*='
                _files
            fi
            (( compstate[nmatches] ))
        }
        if [[ $funcstack[1] == _\#(program) ]]; then
            _\#(program) "$@"
        else
            (( $+functions[compdef] )) || { autoload -Uz compinit && compinit -i }
            compdef _\#(program) \#(program)
        fi

        """#
    }

    private static func fish(_ program: String) -> String {
        #"""
        # fish completion for \#(program)
        function __\#(program)_complete
            set -l words (commandline -opc)
            set -l typed (commandline -ct | string trim -c '"\'')
            set -l program (string replace -r '^~' $HOME -- $words[1])
            command -q $program; or return
            set -l lines ($program \#(request) $words[2..] "$typed" 2>/dev/null)
            string join \n -- $lines[2..]
            if test "$lines[1]" = files
                set -l kept (string match -r '^.*=' -- "$typed")
                for path in (__fish_complete_path (string replace -r '^.*=' '' -- "$typed"))
                    echo "$kept$path"
                end
            end
        end
        complete -c \#(program) -e
        complete -c \#(program) -f -a '(__\#(program)_complete)'

        """#
    }
}
