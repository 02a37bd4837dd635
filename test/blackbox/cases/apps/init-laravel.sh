#!/bin/bash
# A project with the layout of "laravel new" runs every command that init writes for Laravel, and keeps its database,
# uploads and sessions in a deploy. Composer installs a local package that loads the framework from Debian. "make nightly" runs this.
# shellcheck disable=SC2016 # The quoted text is PHP.
# needs: root curl ip ss unshare php /usr/sbin/apache2 composer npm
# weight: 20
cases=$(realpath "$(dirname "$0")/..")
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
# shellcheck source=test/blackbox/cases/php.bash
. "$cases/php.bash"
nodes=1
export CLIENT_TIMEOUT=240 # The build yields the processor to all other cases.
[ -e /usr/share/php/Illuminate/autoload.php ] && php -m | grep -q pdo_sqlite || skip "needs .ci/install --all-apps"
put ../framework/composer.json '{"name": "laravel/framework", "version": "8.83.0", "autoload": {"files": ["load.php"]}}'
put ../framework/load.php '<?php require_once "/usr/share/php/Illuminate/autoload.php";'
put composer.json '{
  "require": {"laravel/framework": "^8"},
  "repositories": [{"packagist.org": false}, {"type": "path", "url": "'"$d"'/framework", "options": {"symlink": false}}],
  "autoload": {"psr-4": {"App\\": "app/"}},
  "scripts": {"post-autoload-dump": ["@php artisan package:discover"]}
}'
put package.json '{"private": true, "scripts": {"build": "mkdir public/build && echo built >public/build/app.js"}}'
put .npmrc $'offline=true\naudit=false\nupdate-notifier=false'
put .gitignore $'/vendor\n/public/build\n/public/storage\n.env'
put .env "APP_KEY=base64:$(head -c 32 /dev/urandom | base64)"
for folder in bootstrap/cache storage/{app/public,framework/{cache,sessions,views},logs}; do put "$folder/.gitignore" $'*\n!.gitignore'; done
put database/.gitignore '*.sqlite*'
put bootstrap/app.php '<?php
$app = new Illuminate\Foundation\Application(dirname(__DIR__));
$app->singleton(Illuminate\Contracts\Http\Kernel::class, Illuminate\Foundation\Http\Kernel::class);
$app->singleton(Illuminate\Contracts\Console\Kernel::class, App\Console\Kernel::class);
$app->singleton(Illuminate\Contracts\Debug\ExceptionHandler::class, Illuminate\Foundation\Exceptions\Handler::class);
$app->booted(fn () => require __DIR__ . "/../routes/web.php");
return $app;'
put artisan '<?php
require __DIR__ . "/vendor/autoload.php";
$kernel = (require __DIR__ . "/bootstrap/app.php")->make(Illuminate\Contracts\Console\Kernel::class);
exit($kernel->handle(new Symfony\Component\Console\Input\ArgvInput, new Symfony\Component\Console\Output\ConsoleOutput));'
put public/index.php '<?php
require __DIR__ . "/../vendor/autoload.php";
$kernel = (require __DIR__ . "/../bootstrap/app.php")->make(Illuminate\Contracts\Http\Kernel::class);
$kernel->handle(Illuminate\Http\Request::capture())->send();'
put config/app.php '<?php return ["env" => env("APP_ENV", "production"), "key" => env("APP_KEY"), "cipher" => "AES-256-CBC",
  "locale" => "en", "fallback_locale" => "en", "providers" => array_map(fn ($name) => "Illuminate\\{$name}ServiceProvider", [
    "Bus\\Bus", "Cache\\Cache", "Foundation\\Providers\\ConsoleSupport", "Cookie\\Cookie", "Database\\Database",
    "Encryption\\Encryption", "Filesystem\\Filesystem", "Foundation\\Providers\\Foundation", "Queue\\Queue",
    "Session\\Session", "Translation\\Translation", "View\\View"])];'
put config/database.php '<?php return ["default" => "sqlite", "migrations" => "migrations",
  "connections" => ["sqlite" => ["driver" => "sqlite", "database" => env("DB_DATABASE", database_path("database.sqlite"))]]];'
put config/filesystems.php '<?php return ["default" => "public",
  "disks" => ["public" => ["driver" => "local", "root" => storage_path("app/public")]]];'
put config/logging.php '<?php return ["default" => env("LOG_CHANNEL", "single"), "channels" => [
  "single" => ["driver" => "single", "path" => storage_path("logs/laravel.log")],
  "stderr" => ["driver" => "monolog", "handler" => Monolog\Handler\StreamHandler::class, "with" => ["stream" => "php://stderr"]]]];'
put config/cache.php '<?php return ["default" => "file",
  "stores" => ["file" => ["driver" => "file", "path" => storage_path("framework/cache")]]];'
put config/queue.php '<?php return ["default" => "database", "failed" => ["driver" => "null"],
  "connections" => ["database" => ["driver" => "database", "table" => "jobs", "queue" => "default"]]];'
put config/session.php '<?php return ["driver" => "file", "files" => storage_path("framework/sessions"), "lifetime" => 120,
  "expire_on_close" => false, "lottery" => [2, 100], "cookie" => "session", "path" => "/", "domain" => null];'
put config/view.php '<?php return ["paths" => [], "compiled" => realpath(storage_path("framework/views"))];'
put database/migrations/2020_01_01_000000_create_tables.php '<?php
return new class extends Illuminate\Database\Migrations\Migration {
  public function up() {
    app("db")->statement("create table notes (text)");
    app("db")->statement("create table jobs (id integer primary key, queue, payload, attempts, reserved_at, available_at, created_at)");
  }
};'
put app/Jobs/Note.php '<?php namespace App\Jobs;
class Note implements \Illuminate\Contracts\Queue\ShouldQueue {
  public function handle() { app("db")->table("notes")->insert(["text" => "queued"]); }
}'
put app/Console/Kernel.php '<?php namespace App\Console;
class Kernel extends \Illuminate\Foundation\Console\Kernel {
  protected function schedule($schedule) {
    $schedule->command("list")->daily();
  }
}'
put routes/web.php '<?php
app("router")->get("/", fn () => "notes:" . app("db")->table("notes")->pluck("text")->join(","));
app("router")->get("/u/{name}", fn ($name) => url("/u/$name"));
app("router")->get("/broken", fn () => throw new Exception("the cause"));
app("router")->post("/note", function () { dispatch(new App\Jobs\Note); });
app("router")->post("/upload", fn () => request("f")->storeAs("", request("f")->getClientOriginalName()));
app("router")->get("/count", fn () => "visit " . session()->increment("n"))
  ->middleware([Illuminate\Cookie\Middleware\EncryptCookies::class, Illuminate\Session\Middleware\StartSession::class]);'

must 0 "$SUPERVISORCTL" init shop --domain "http://$shop"
gates
form
must 0 sock 1 secret import shop shop/.env
launch shop
now "the worker or the scheduler does not run" told 1 'all(p["replicas"][0]["state"] == "RUNNING" for p in (worker, clock))'
expect "a built asset" '^built +200' ask 1 /build/app.js
expect "a route with a dot" "^http://$shop/u/ann.lee 200" ask 1 /u/ann.lee
expect "a job" '^ 200' ask 1 /note -X POST
await "the worker does not run the job" gives '^notes:queued 200' ask 1 /
echo picture >a.jpg
put ../a.php
for file in a.jpg a.php; do expect "an upload" "^$file 200" ask 1 /upload -F "f=@$file"; done
expect "a new session" '^visit 1 200' ask 1 /count -c jar
expect "a broken route" ' 500' ask 1 /broken
await "the log lacks the error" logged 'the cause'

put VERSION 2
must 0 ship 1 shop
expect "the database after a deploy" '^notes:queued 200' ask 1 /
expect "the upload after a deploy" '^picture +200' ask 1 /storage/a.jpg
expect "the session after a deploy" '^visit 2 200' ask 1 /count -b jar
hidden /storage/a.php
right "Laravel runs, and keeps its data"
