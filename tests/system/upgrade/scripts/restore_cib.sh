# Restores a backup that was redirected from pcs.
pcs cluster cib >saved
pcs resource update app colour=blue
eventually runs_with blue
hb apply saved
eventually runs_with crimson
