# Prepares a change in a batch file, and pushes it.
pcs cluster cib batch
pcs -f batch resource update app colour=blue
runs_with crimson
pcs cluster cib-push batch
eventually runs_with blue
