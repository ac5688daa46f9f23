pcs resource create ip IPaddr2 ip=192.0.2.10 cidr_netmask=24 nic=eth0 meta priority=5
pcs resource create app ocf:heartbeat:Dummy state=/run/a op start timeout=5 stop timeout=7s --disabled
pcs resource create old ocf:heartbeat:Dummy
pcs constraint order old then app
pcs resource update ip ip=192.0.2.11 nic= op monitor interval=5s meta priority=
pcs resource update app state=/run/b meta migration-threshold=2 failure-timeout=1min
pcs resource op add app monitor interval=2min OCF_CHECK_LEVEL=10
pcs resource op remove app stop
pcs resource op delete ip-start-interval-0s
pcs resource enable app
pcs resource delete old
pcs resource defaults update resource-stickiness=100
pcs resource op defaults timeout=240s
pcs property set no-quorum-policy=freeze batch-limit=5
pcs property unset batch-limit
