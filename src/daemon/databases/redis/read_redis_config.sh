# shellcheck shell=sh
# Prints the settings that hb needs from the first of the files that exists. It exits with 66 if
# none does. $1 is the directory in which Redis starts.
settings() {
  [ -r "$1" ] && [ "$2" -lt 8 ] || return
  sed -nE '/^[[:space:]]*(include|requirepass|dir|dbfilename|append[a-z]+)[[:space:]]/Ip' -- "$1" |
    tr -d '\r' | while read -r name value || [ -n "$name" ]; do
    path=${value#[\"\']} && path=${path%[\"\']}
    case $name in
      [Ii]*)
        IFS=
        for one in $path; do
          # A pattern may match nothing.
          case $one in *[*?]*) continue ;; esac
          (unset IFS && settings "$one" $(($2 + 1))) || echo "include $one"
        done
        unset IFS
        ;;
      *) printf '%s %s\n' "$name" "$value" ;;
    esac
  done
}

cd -- "$1" 2>/dev/null || cd / || exit
shift
for file; do [ ! -e "$file" ] || break; done
case $(stat -c found -- "$file" 2>&1) in *'No such file or directory') exit 66 ;; esac
settings "$file" 0
