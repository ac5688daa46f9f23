# shellcheck shell=sh
# Prints the user ID, and the settings that hb needs from the first of the files that exists.
echo "uid $(id -u)"
for file; do [ ! -e "$file" ] || break; done
sed -nE '/^[[:space:]]*(include|requirepass|dir|dbfilename|append[a-z]+)[[:space:]]/p' -- "$file"
