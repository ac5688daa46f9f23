# Prints the IPv4 addresses of the network namespaces of the processes "$@", and then each change,
# until its input ends. A line is a JSON string in the format of `ip monitor`, in which a namespace's
# ID is its position in "$@". It runs as PID 1 in new network, mount and PID namespaces.
set -e
export TZ=UTC
began=$(date +%FT%T.%6N)
mount -t tmpfs tmpfs /run
id=0
for pid; do
  ip netns attach "$id" "$pid"
  ip netns set "$id" "$id"
  id=$((id + 1))
done

# The changes wait in the pipe until the first state is printed, so none is lost or overwritten.
ip -4 -oneline -tshort monitor address all-nsid | {
  until grep -Eq '^[^ ]+ +0 +[0-9]+ +0*[1-9a-f]' /proc/net/netlink; do sleep 0.005; done
  for id in $(seq 0 $(($# - 1))); do
    ip -4 -oneline -netns "$id" address | sed "s/^/[$began] [nsid $id]/"
  done
  exec cat
} | sed -u 's/\\.*//; s/.*/"&"/' &
read -r _
