# shellcheck shell=sh
# Masks each entry of $fstab that needs one of the guarded mount units $@, also through other entries.
# The daemon knows only the entries that systemd had loaded while it ran.
# shellcheck disable=SC2154
REFUSED=$(for unit; do
  printf '%s\n' "$unit"
  systemd-escape --unescape --path -- "${unit%.mount}"
done) awk '
  $1 !~ /^#/ && $2 ~ /^\/./ {
    where[NR] = $2
    words[NR] = "," $1 "," $2 ","
    for (at = split($4, options, ","); at > 0; at--) {
      if (sub(/^x-systemd\.requires(-mounts-for)?=/, "", options[at])) words[NR] = words[NR] options[at] ","
    }
    gsub(/\\040/, " ", where[NR])
    gsub(/\\040/, " ", words[NR])
    sub(/\/+$/, "", where[NR])
  }
  END {
    count = split(ENVIRON["REFUSED"], refused, "\n")
    for (at = 1; at <= count; at++) for (line in where) {
      below = refused[at] "/"
      # An automount needs only the parents of its mount point.
      if (index(where[line], below) == 1) print "automount", where[line]
      if (!index(words[line], "," refused[at] ",") && !index(words[line], "," below)) continue
      print "mount", where[line]
      refused[++count] = where[line]
      words[line] = ""
    }
  }' "$fstab" | while read -r type where; do
  unit=$(systemd-escape --path --suffix="$type" -- "$where") || continue
  mkdir -p local-fs.target.requires remote-fs.target.requires
  touch "local-fs.target.requires/$unit" "remote-fs.target.requires/$unit"
done
