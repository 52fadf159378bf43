package io.ringkv.cli.completion;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The completion script of each shell. All have a function that prints the {@link Candidates} of a place and fails for
 * an unknown one, and a function that finds the place of the cursor. None starts a JVM.
 */
enum Shell {
    BASH("""
            _ringkv_words() {
              case $1 in
            %s    *) return 1 ;;
              esac
            }

            _ringkv() {
              local place=ringkv option='' word current=${COMP_WORDS[COMP_CWORD]}
              for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
                if [[ $word == = || "$place $word" == 'ringkv help' ]]; then
                  continue
                elif [[ $option ]]; then
                  option=''
                elif _ringkv_words "$place $word" >/dev/null; then
                  if [[ $word == -* ]]; then option=" $word"; else place+=" $word"; fi
                fi
              done
              [[ $current != = ]] || current=''
              [[ $option || $current != -* ]] || option=:options
              COMPREPLY=($(compgen -W "$(_ringkv_words "$place$option")" -- "$current"))
            }

            complete -o default -F _ringkv ringkv
            """),
    ZSH("""
            #compdef ringkv

            _ringkv_words() {
              case $1 in
            %s    *) return 1 ;;
              esac
            }

            _ringkv() {
              local place=ringkv option='' word
              local -a candidates
              for word in "${(@)words[2,CURRENT-1]}"; do
                if [[ "$place $word" == 'ringkv help' ]]; then
                  continue
                elif [[ -n $option ]]; then
                  option=''
                elif _ringkv_words "$place $word" >/dev/null; then
                  if [[ $word == -* ]]; then option=" $word"; else place+=" $word"; fi
                fi
              done
              if [[ -z $option && $words[CURRENT] == -* ]]; then
                if compset -P 1 '--*='; then option=" ${words[CURRENT]%%%%=*}"; else option=:options; fi
              fi
              candidates=($(_ringkv_words "$place$option"))
              if (( $#candidates )); then compadd -a candidates; else _files; fi
            }

            if [[ $funcstack[1] == _ringkv ]]; then _ringkv; else compdef _ringkv ringkv; fi
            """),
    FISH("""
            function __ringkv_words
              switch $argv[1]
            %s    case '*'; return 1
              end
              return 0
            end

            function __ringkv
              set -l place ringkv
              set -l option ''
              set -l words (commandline -opc)
              set -e words[1]
              for word in $words
                if test "$place $word" = 'ringkv help'
                  continue
                else if test -n "$option"
                  set option ''
                else if __ringkv_words "$place $word" >/dev/null
                  if string match -q -- '-*' $word; set option " $word"; else; set place "$place $word"; end
                end
              end
              set -l current (commandline -ct)
              if test -z "$option"; and string match -q -- '-*' "$current"
                set option :options
              end
              set -l candidates (__ringkv_words "$place$option" | string split -n ' ')
              if set -q candidates[1]; printf '%%s\\n' $candidates; else; __fish_complete_path "$current"; end
            end

            complete -c ringkv -f -a '(__ringkv)'
            """);

    private final String template;

    Shell(String template) {
        this.template = template;
    }

    String script(Map<String, List<String>> placesByWords) {
        StringBuilder cases = new StringBuilder();
        placesByWords.forEach((words, places) -> {
            String patterns = places.stream()
                    .map(place -> "'" + place + "'")
                    .collect(Collectors.joining(this == FISH ? " " : "|"));
            String print = "printf '%s\\n' '" + words + "'";
            cases.append(
                            this == FISH
                                    ? "    case " + patterns + "; " + print
                                    : "    " + patterns + ") " + print + " ;;")
                    .append('\n');
        });
        return template.formatted(cases);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
