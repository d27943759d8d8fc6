#!/bin/sh
# Serves page.php. With SAVES, it first does what an installer does: it writes the login into config.php, once.
set -eu
settings=$DATA/config/config.php
if [ -n "${SAVES:-}" ] && [ ! -f "$settings" ]; then
    mkdir -p "${settings%/*}"
    (umask 077 && echo "<?php \$user = '$DB_USER'; \$password = '$DB_PASSWORD';" >"$settings")
fi
exec /usr/bin/php -n -d extension=pgsql -S "0.0.0.0:$PORT" /srv/programs/page.php
