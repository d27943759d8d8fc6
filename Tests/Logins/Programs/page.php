<?php
// Connects for each request, so the server shows no session between two of them.
$user = getenv('DB_USER');
$password = getenv('DB_PASSWORD');
if (getenv('SAVES')) {
    require getenv('DATA') . '/config/config.php';
}
$link = pg_connect('host=' . getenv('DB_HOST') . ' dbname=' . getenv('DB_NAME') . " user=$user password=$password");
echo $link ? pg_fetch_result(pg_query($link, "SELECT '{\"ok\":true}'"), 0, 0) : 'no login';
