# Edits the TOML in an export that was redirected from pcs.
pcs cluster cib >batch
sed -i 's/colour = "crimson"/colour = "blue"/' batch
pcs cluster cib-push batch
eventually runs_with blue
