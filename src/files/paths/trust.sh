# shellcheck shell=sh
# A path is trusted if only root can change it and the way to it. This is the rule of
# trust.ts, for scripts that also run on a host without hb.

# is_trusted PATH: tests each component of an absolute path, and the target of each link. A missing
# path is trusted if only root can create it.
is_trusted() (
  links=${2:-0} way='' shared=
  [ "$links" -le 40 ] || exit
  set -f
  IFS=/
  path=$1
  for name in $path; do
    parent=$way way=$way$name
    entry=$(ls -ldn -- "${way:-/}" 2>/dev/null) || {
      [ -z "$shared" ]
      exit
    }
    # The mode, the number of links, the owner and the group.
    IFS=' '
    # shellcheck disable=SC2086
    set -- $entry
    [ "$3" = 0 ] || exit
    shared=
    case $1,$4 in
      l*)
        target=$(readlink -- "$way")
        case $target in /*) ;; *) target=$parent$target ;; esac
        is_trusted "$target${path#"$way"}" $((links + 1))
        exit
        ;;
      # In a sticky directory, users can add files but cannot replace root's.
      d????????[tT]*) shared=yes ;;
      # With an ACL (+), the group's bits stand for all its entries.
      ????????w* | ?????w????+* | ?????w*,[1-9]*) exit 1 ;;
    esac
    way=$way/
  done
  [ -z "$shared" ]
)
