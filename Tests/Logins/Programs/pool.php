<?php
// A program with a pool of three connections, which makes five requests a second.
//
// It reads its login at the start, and again after SIGHUP. It then replaces its connections, unless DRAINS is set. It also
// replaces each one that has served USES requests, unless that is 0. A request adds a byte to `served`, or a line to `failed`.
function readLogin(): string
{
    // Both files must be of one version.
    clearstatcache(true);
    $folder = dirname(realpath('/run/secrets/password'));
    return 'user=' . file_get_contents("$folder/user") . ' password=' . file_get_contents("$folder/password");
}

$isNotified = false;
$isStopped = false;
pcntl_async_signals(true);
pcntl_signal(SIGHUP, function () use (&$isNotified) { $isNotified = true; });
pcntl_signal(SIGTERM, function () use (&$isStopped) { $isStopped = true; });
set_error_handler(fn ($level, $message) => throw new Exception($message));

$login = readLogin();
$lifetime = (int) getenv('USES');
$pool = [];
for ($request = 0; !$isStopped; $request++) {
    $place = $request % 3;
    try {
        if ($isNotified) {
            $isNotified = false;
            $login = readLogin();
            $pool = getenv('DRAINS') ? $pool : [];
        }
        $pool[$place] ??= ['link' => pg_connect(getenv('SERVER') . " $login", PGSQL_CONNECT_FORCE_NEW), 'uses' => 0];
        pg_query($pool[$place]['link'], 'SELECT 1');
        if (++$pool[$place]['uses'] == $lifetime) {
            unset($pool[$place]);
        }
        file_put_contents('/run/data/served', '.', FILE_APPEND);
    } catch (Exception $error) {
        unset($pool[$place]);
        file_put_contents('/run/data/failed', date('H:i:s ') . $error->getMessage() . "\n", FILE_APPEND);
    }
    usleep(200000);
}
