pcs resource create Data ocf:pacemaker:Stateful
pcs resource promotable Data promoted-max=1 clone-max=2 notify=true
pcs resource create Mount ocf:heartbeat:Dummy --group service
pcs constraint location Data-clone rule role=master score=100 '#uname' eq n1 or '#uname' eq n2
pcs constraint colocation add service with Master Data-clone
pcs constraint order promote Data-clone then start service
