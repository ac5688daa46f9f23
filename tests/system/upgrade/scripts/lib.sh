# Helpers for the administrators' scripts. They check what the agent has done, not what hb reports.

# Repeats a command until it succeeds, for at least 20 seconds.
eventually() {
  for _ in $(seq 40); do
    if "$@"; then return; fi
    sleep 0.5
  done
  return 1
}

# Succeeds if the service runs with this colour and its original password.
runs_with() { grep -qx "$1 user=shop,password=example" /run/app; }

# reports STATUS LABEL COMMAND… checks the result of a Nagios plugin.
reports() {
  local status=0 line
  line=$("${@:3}") || status=$?
  [[ $status == "$1" && $line == "CLUSTER $2: "* ]]
}

break_service() { touch "$BROKEN" && rm /run/app; }
