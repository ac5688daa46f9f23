# Edits crm's unredacted listing.
crm configure show --show-secrets app | sed s/crimson/blue/ | crm configure load update -
eventually runs_with blue
