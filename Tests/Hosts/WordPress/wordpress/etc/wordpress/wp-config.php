<?php
// The login comes from the variables at each request, so the volume keeps no copy of it.
foreach (['DB_HOST', 'DB_NAME', 'DB_USER', 'DB_PASSWORD'] as $name) {
    $file = getenv("WORDPRESS_{$name}_FILE");
    define($name, $file ? rtrim(file_get_contents($file), "\r\n") : getenv("WORDPRESS_$name"));
}
define('DB_CHARSET', 'utf8mb4');
$table_prefix = 'wp_';
require_once ABSPATH . 'wp-settings.php';
