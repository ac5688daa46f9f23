# Compares the status with Pacemaker's text.
prints() { [[ $(crm_mon -s) == "$1" ]]; }
eventually prints 'CLUSTER OK: 2 nodes online, 1 resource instance configured'
pcs status | grep -P '\* app\t.*Started n1'
pcs node standby n2
eventually prints 'CLUSTER OK: 1 node online, 1 standby node, 1 resource instance configured'
