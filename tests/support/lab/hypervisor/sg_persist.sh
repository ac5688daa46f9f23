#!/bin/sh
# Imitates sg_persist for fence_scsi. It records the reservations, but does not enforce them.
# The first sector of a device that the hosts share has the holder's key and then all keys.
disk=/dev/reservations
while getopts VnioyZkrIRAT:K:S:d: option; do
  case $option in
  V) exit 0 ;;
  k | r | I | R | A) action=$option ;;
  K) own=$OPTARG ;;
  S) other=$OPTARG ;;
  *) ;;
  esac
done
read -r holder keys <<END
$(dd if="$disk" bs=512 count=1 iflag=direct status=none | tr -d '\0')
END
without() { for key in $keys; do [ "$key" = "$1" ] || printf '%s ' "$key"; done; }
case $action in
k) for key in $keys; do echo "    0x$key"; done; exit 0 ;;
r) [ "${holder:--}" = - ] || printf '    Key=0x%s\n    scope: LU_SCOPE\n' "$holder"; exit 0 ;;
I) keys="$(without "$other")$other" ;;
R) holder=$own ;;
A) [ "$(without "$own")" != "$keys " ] || exit 24; holder=$own keys=$(without "$other") ;;
esac
echo "${holder:--} $keys" | dd of="$disk" bs=512 conv=sync oflag=direct status=none
