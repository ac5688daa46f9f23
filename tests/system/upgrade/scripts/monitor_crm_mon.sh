# A Nagios check accepts a planned standby, and notices an outage.
eventually reports 0 OK crm_mon -s
hb standby n2
eventually reports 0 OK crm_mon -s
break_service
eventually reports 2 CRIT crm_mon -s
