pcs resource create VirtualIP IPaddr2 ip=192.0.2.10 cidr_netmask=24 op monitor interval=30s
pcs resource create WebSite ocf:heartbeat:apache configfile='/etc/my "site"/httpd.conf' \
  statusurl="http://localhost/server-status?a=\$1" op monitor interval=1min
pcs constraint colocation add WebSite with VirtualIP INFINITY
pcs constraint order VirtualIP then WebSite
pcs constraint location WebSite prefers n1=50 n3=20
