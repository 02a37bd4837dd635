<?php

header('Content-Type: text/plain');
$version = file_get_contents(__DIR__ . '/../VERSION');
$path = parse_url($_SERVER['REQUEST_URI'], PHP_URL_PATH);

if ($path === '/version') {
    echo $version;
} elseif ($path === '/echo' && $_SERVER['REQUEST_METHOD'] === 'POST') {
    readfile('php://input');
} elseif ($path === '/slow') {
    // Unlike sleep, this function continues after a signal.
    time_sleep_until(microtime(true) + 4);
    echo $version;
} else {
    http_response_code(404);
}
