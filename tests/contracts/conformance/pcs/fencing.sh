pcs resource create app ocf:heartbeat:Dummy
pcs stonith create ipmi fence_ipmilan ip=192.0.2.1 username=admin password='a b' pcmk_host_list=n1 op monitor interval=30s
pcs stonith create pdu fence_apc_snmp ip=192.0.2.2 pcmk_host_map="n1:1;n2:2;n3:3"
pcs stonith create spare fence_ipmilan ip=192.0.2.3 pcmk_host_list=n2
pcs stonith update ipmi lanplus=1 pcmk_delay_max=5
pcs stonith delete spare
pcs stonith level add 1 n1 pdu
pcs stonith level add 2 n1 ipmi
pcs constraint location ipmi avoids n1
pcs constraint location app prefers n1=20 n2=10
