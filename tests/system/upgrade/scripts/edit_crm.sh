# Edits crm's listing of a resource that has a password.
crm configure show app | sed s/crimson/blue/ | crm configure load update -
eventually runs_with blue
