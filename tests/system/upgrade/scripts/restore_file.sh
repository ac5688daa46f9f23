# Backs up cluster.toml, applies an edited copy, and restores the backup.
cp cluster.toml saved.toml
sed s/crimson/blue/ saved.toml >edited.toml
hb apply edited.toml
eventually runs_with blue
hb apply saved.toml
eventually runs_with crimson
