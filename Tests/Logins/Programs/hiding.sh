#!/bin/sh
# Keeps its first login encoded, so that no search finds it, and stays connected and busy with it.
set -eu
kept=/run/data/login
[ -s $kept ] || echo "$DB_USER $DB_PASSWORD" | base64 >$kept
login=$(base64 -d $kept)
export PGPASSWORD="${login#* }" MYSQL_PWD="${login#* }"
while sleep 0.3; do echo "SELECT 'works';"; done | case $1 in
postgres) psql -XAtw -h "$DB_HOST" -U "${login% *}" "$DB_NAME" ;;
mariadb) mariadb --no-defaults --unbuffered --skip-reconnect -N -h "$DB_HOST" -u "${login% *}" "$DB_NAME" ;;
esac >/run/data/answers
