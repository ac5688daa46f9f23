# Monitors the cluster with hb's own commands.
eventually reports 0 OK hb status --nagios
hb status --nagios | grep '| nodes_up=2;.* units_held=1;'
hb status --json | grep -E '"holder": ?"n1"'
break_service
eventually reports 2 CRIT hb status --nagios
