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
rm -rf ./*.unverified .unverified .jobboard-backup-*
trap 'rm -f ./*.unverified' EXIT
new=$(date -u +%Y-%m-%dT%H%M%SZ).backup
# Beside the earlier files, so that the command refuses a cluster that has started again with empty disks.
if ! jobboard backup create "$new.unverified" --rate "$BACKUP_RATE" >/dev/null; then
    # After a loss it still has the newest jobs. One such file is enough, or the retries would fill the volume.
    if [ -e "$new.unverified" ]; then
        mv "$new.unverified" incomplete.backup
        echo "wrote $BACKUP_FOLDER/incomplete.backup"
    fi
    exit 1
fi
jobboard backup verify "$new.unverified"
mv "$new.unverified" "$new"
sync .
rm -f incomplete.backup
echo "wrote $BACKUP_FOLDER/$new"

# The new file stays even if a wrong clock has given others a later name.
for file in ????-??-??T??????Z.backup; do
    [ "$file" = "$new" ] || echo "$file"
done | sort -r | tail -n "+$BACKUP_KEEP" | while read -r file; do
    rm -- "$file"
    echo "deleted $BACKUP_FOLDER/$file"
done
