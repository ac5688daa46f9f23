pcs property set symmetric-cluster=false
pcs resource create a ocf:heartbeat:Dummy
pcs resource create b ocf:heartbeat:Dummy
pcs constraint location a prefers n1=200 n2=0 n3=5
pcs constraint location a avoids n3=7
pcs constraint location add home b n3 30 resource-discovery=never
pcs constraint location b rule score=50 '#uname' eq n1 or '#uname' eq n2 and not_defined slow
pcs constraint location b rule score=-INFINITY defined pingd and \( pingd lt integer 1 or site eq far \)
pcs constraint location a rule score=9 date gt 2001-01-01 and date-spec years=2000-2999
pcs resource ban b n2
