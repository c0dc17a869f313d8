#!/bin/sh
# Writes a backup into BACKUP_FOLDER, at up to BACKUP_RATE, and keeps the newest BACKUP_KEEP. A run that fails deletes none.
set -eu
export LC_ALL=C
mkdir -p "$BACKUP_FOLDER"
cd "$BACKUP_FOLDER"
# A CronJob doesn't wait for a run that was started by hand.
exec 9>.lock
flock -n 9 || { echo "jobboard: can't lock $BACKUP_FOLDER; is another backup running?" >&2; exit 1; }

# A run that was killed has left its files here.
rm -rf .unverified
mkdir .unverified
trap 'rm -rf .unverified' EXIT
new=$(date -u +%Y-%m-%dT%H%M%SZ).backup
jobboard backup create ".unverified/$new" --rate "$BACKUP_RATE" >/dev/null
jobboard backup verify ".unverified/$new"
mv ".unverified/$new" "$new"
sync .
echo "wrote $BACKUP_FOLDER/$new"

# The new file stays even if a wrong clock has given others a later name.
for file in ????-??-??T??????Z.backup; do
    [ "$file" = "$new" ] || echo "$file"
done | sort -r | tail -n "+$BACKUP_KEEP" | while read -r file; do
    rm -- "$file"
    echo "deleted $BACKUP_FOLDER/$file"
done
