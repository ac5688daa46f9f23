#!/bin/sh
# Imitates virsh. /etc/guests has a line for each machine: its host, name, UUID, MAC address and ID.
if [ "$1" = list ]; then
  [ "$2" = --uuid ] || printf ' Id   Name   State\n--------------------\n'
  while read -r host name uuid mac id; do
    if power status "$host"; then state=running; else state='shut off' id=-; fi
    if [ "$2" != --uuid ]; then
      echo " $id   $name   $state"
    elif [ "$state" = running ]; then
      echo "$uuid"
    fi
  done </etc/guests
  exit 0
fi
read -r host name uuid mac id <<END
$(awk -v wanted="$2" '$2 == wanted || $3 == wanted' /etc/guests)
END
[ -n "$host" ] || { echo "error: failed to get domain '$2'" >&2; exit 1; }
case $1 in
domname) echo "$name" ;;
domiflist) printf ' Interface Type Source Model MAC\n---\n vnet%s bridge br0 virtio %s\n' "$id" "$mac" ;;
domstate)
  if [ -e "/run/migrated-$host" ]; then state='shut off' reason=migrated
  elif power status "$host"; then state=running reason=booted
  else state='shut off' reason=destroyed; fi
  if [ "$3" = --reason ]; then echo "$state ($reason)"; else echo "$state"; fi
  ;;
destroy) power off "$host" ;;
start) power on "$host" ;;
*) echo "error: unknown command: '$1'" >&2; exit 1 ;;
esac
