# The primitive comes first, because hb places it before the clones.
pcs resource create single ocf:heartbeat:Dummy clone
pcs resource unclone single
pcs resource create ping ocf:pacemaker:ping host_list="192.0.2.1 192.0.2.2" clone interleave=true
pcs resource create a ocf:heartbeat:Dummy --group base
pcs resource create b ocf:heartbeat:Dummy --group base
pcs constraint location base avoids n3
pcs resource clone base storage clone-max=3
pcs resource update storage clone-max=2
pcs resource create db ocf:pacemaker:Stateful op monitor interval=29s role=Master monitor interval=31s role=Slave promotable notify=true meta priority=3
pcs resource create off ocf:heartbeat:Dummy clone --disabled
pcs constraint location single prefers n1 n2=10
pcs constraint order ping-clone then storage kind=Optional
