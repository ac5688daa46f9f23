pcs resource create lvm ocf:heartbeat:LVM-activate vgname=vg vg_access_mode=system_id --group web
pcs resource create site apache --group web
pcs resource create fs Filesystem device=/dev/vg/lv directory=/var/www fstype=xfs --group web --before site
pcs resource create ip IPaddr2 ip=192.0.2.10 nic=eth0 --group=web --after fs
pcs resource create extra ocf:heartbeat:Dummy --no-default-ops --disabled
pcs resource group add web extra
pcs resource group remove web lvm
pcs resource meta web resource-stickiness=10
pcs constraint location web avoids n2
