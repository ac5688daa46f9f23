/**
 * `ocf:hb:check`, an agent that hb brings itself: runs a command again and again, and keeps its answer
 * as an attribute of the node, for [[location]] rules. Cloned it is what keepalived calls a
 * `vrrp_script`: it starts and stops nothing, and its failure is no failure of the resource.
 *
 * The first answer counts at once, another one after `fall` failures or `rise` successes in a row, as
 * with keepalived. Its parameters, names and exit statuses are OCF's (Resource Agent API 1.1).
 */
export const CHECK_AGENT = `kept="$HA_RSCTMP/check-$OCF_RESOURCE_INSTANCE"
name=\${OCF_RESKEY_name:-\${OCF_RESOURCE_INSTANCE%%:*}}

# Never longer than until the next look, nor than this run may take.
look() {
  longest=$((\${OCF_RESKEY_CRM_meta_timeout:-20000} / 1000 - 1))
  limit=\${OCF_RESKEY_timeout:-$((\${OCF_RESKEY_CRM_meta_interval:-0} / 1000))}
  if [ "$limit" -lt 1 ] || [ "$limit" -gt "$longest" ]; then limit=$longest; fi
  if [ "$limit" -lt 1 ]; then limit=1; fi
  set -- timeout "$limit" /bin/sh -c "$OCF_RESKEY_command"
  if [ -n "$OCF_RESKEY_user" ]; then set -- runuser -u "$OCF_RESKEY_user" -- "$@"; fi
  if "$@" </dev/null >/dev/null 2>&1; then now=1; else now=0; fi
}

keep() {
  echo "$answer $others" >"$kept" || exit 1
  if command -v attrd_updater >/dev/null; then attrd_updater -n "$name" -U "$answer" || exit 1; fi
  exit 0
}

valid() {
  if [ -z "$OCF_RESKEY_command" ]; then
    echo "ocf-exit-reason:command is missing" >&2
    exit 6
  fi
  for number in "\${OCF_RESKEY_fall:-1}" "\${OCF_RESKEY_rise:-1}" "\${OCF_RESKEY_timeout:-1}"; do
    case $number in
    '' | *[!0-9]* | 0)
      echo "ocf-exit-reason:fall, rise and timeout must be positive integers, not $number" >&2
      exit 6
      ;;
    esac
  done
  if [ -n "$OCF_RESKEY_user" ] && ! id "$OCF_RESKEY_user" >/dev/null 2>&1; then
    echo "ocf-exit-reason:user $OCF_RESKEY_user does not exist" >&2
    exit 5
  fi
}

case $1 in
start)
  valid
  look
  answer=$now others=0
  keep
  ;;
monitor)
  [ -e "$kept" ] || exit 7
  read -r answer others <"$kept"
  # A probe asks only whether it runs.
  if [ "\${OCF_RESKEY_CRM_meta_interval:-0}" -eq 0 ]; then exit 0; fi
  look
  if [ "$now" = "$answer" ]; then others=0; else others=$((others + 1)); fi
  if [ "$now" = 1 ]; then needed=\${OCF_RESKEY_rise:-1}; else needed=\${OCF_RESKEY_fall:-1}; fi
  if [ "$others" -ge "$needed" ]; then answer=$now others=0; fi
  keep
  ;;
stop)
  rm -f "$kept"
  if command -v attrd_updater >/dev/null; then attrd_updater -n "$name" -D || exit 1; fi
  exit 0
  ;;
validate-all)
  valid
  ;;
meta-data)
  cat <<'END'
<?xml version="1.0"?>
<resource-agent name="check" version="1.0">
<version>1.1</version>
<longdesc lang="en">
Runs a command periodically and stores the result in a node attribute: 1 if the command exits with
status 0, otherwise 0. Clone the resource and test the attribute in a location rule.
</longdesc>
<shortdesc lang="en">Stores a health check's result in a node attribute</shortdesc>
<parameters>
<parameter name="command" required="1">
<longdesc lang="en">The command to run with /bin/sh. Exit status 0 means success.</longdesc>
<shortdesc lang="en">Command</shortdesc>
<content type="string"/>
</parameter>
<parameter name="name">
<longdesc lang="en">The name of the node attribute. Default: the resource name.</longdesc>
<shortdesc lang="en">Attribute</shortdesc>
<content type="string"/>
</parameter>
<parameter name="fall">
<longdesc lang="en">The number of consecutive failures that sets the attribute to 0.</longdesc>
<shortdesc lang="en">Failures</shortdesc>
<content type="integer" default="1"/>
</parameter>
<parameter name="rise">
<longdesc lang="en">The number of consecutive successes that sets the attribute back to 1.</longdesc>
<shortdesc lang="en">Successes</shortdesc>
<content type="integer" default="1"/>
</parameter>
<parameter name="timeout">
<longdesc lang="en">The command's timeout in seconds. Default: the monitor interval.</longdesc>
<shortdesc lang="en">Seconds</shortdesc>
<content type="integer"/>
</parameter>
<parameter name="user">
<longdesc lang="en">The user that runs the command. Default: root.</longdesc>
<shortdesc lang="en">User</shortdesc>
<content type="string"/>
</parameter>
</parameters>
<actions>
<action name="start" timeout="20s"/>
<action name="stop" timeout="20s"/>
<action name="monitor" timeout="20s" interval="10s"/>
<action name="validate-all" timeout="20s"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>
END
  ;;
*)
  exit 3
  ;;
esac
`;
