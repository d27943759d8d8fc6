#!/bin/sh
# Like Gitea's image: the variables go into app.ini at the first start, and are never read again.
set -eu
if [ "$(id -u)" = 0 ]; then
    chown 1000 "$DATA"
    exec su -p app -c "exec $0"
fi
export HOME="$DATA/git" GITEA_WORK_DIR="$DATA/gitea" GITEA_CUSTOM="$DATA/gitea"
USER=$(id -un)
export USER
settings=$DATA/gitea/conf/app.ini
mkdir -p "$HOME" "${settings%/*}"
umask 077
[ -f "$settings" ] || cat >"$settings" <<END
RUN_USER = $USER
[server]
HTTP_PORT = $PORT
DISABLE_SSH = true
[database]
DB_TYPE = postgres
HOST = $DB_HOST
NAME = $DB_NAME
USER = $DB_USER
PASSWD = $DB_PASSWORD
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
END
exec /srv/programs/gitea web
