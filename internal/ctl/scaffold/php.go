package scaffold

import (
	"path"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

var phpIndexFiles = []string{"public/index.php", "web/index.php", "webroot/index.php", "index.php"}

func installComposerPackages(d *draft) {
	// Only the names of packages have a slash. The other requirements are PHP and its extensions.
	if d.project.mentions(`"require"\s*:\s*\{[^}]*/|"autoload"`, "composer.json") {
		d.requireTools("php", "composer")
		d.exclude("/vendor/")
		if d.project.has("symfony.lock") {
			d.environment = append(d.environment, `APP_ENV="prod"`)
			d.prepare = append(d.prepare, "touch .env") // Symfony does not start without this file.
		}
		d.prepare = append(d.prepare, "composer install --no-dev --no-interaction --optimize-autoloader")
	}
}

func configurePHP(d *draft) {
	buildAssets(d)
	if d.project.has("artisan") {
		configureLaravel(d)
	}
	web := indexOf(d.procfile, webProgram)
	if web >= 0 && strings.Contains(d.procfile[web].command, "heroku-php-") {
		d.assume("The Procfile's web command is replaced, because it works only on Heroku.")
		d.procfile[web].command = choosePHPServer(d)
	} else if !d.hasProcfilePrograms() {
		d.proposeProgram(webProgram, choosePHPServer(d))
	}
}

// choosePHPServer returns the web command. It prefers a script of the project that starts php-fpm.
func choosePHPServer(d *draft) string {
	p := d.project
	for _, script := range p.glob("serve*.sh", "start*.sh", "run*.sh") {
		if text := p.read(script); strings.Contains(text, "php-fpm") && strings.Contains(text, "PORT") {
			d.requireTools("bash", "php-fpm")
			d.requireTools(slices.DeleteFunc([]string{"nginx", "caddy", "apache2"}, func(server string) bool {
				return !strings.Contains(text, server)
			})...)
			return "bash " + console.QuoteWord(script)
		}
	}
	d.requireTools("php")
	index := p.find(phpIndexFiles...)
	if index == "" {
		return skeletonCommand
	}
	root := path.Dir(index)
	if root == "." && (p.has(".htaccess", "*/.htaccess") || surveyFiles(p).mayHaveDatabase()) {
		d.addTask("Use php-fpm behind nginx, as in examples/apps/php. Without a public/ folder, " +
			"PHP's built-in server would let visitors download the app's private files.")
		return skeletonCommand
	}
	d.assume("PHP's built-in server publishes all files in %s/. It is not made for production: "+
		"for real traffic, use php-fpm behind nginx, as in examples/apps/php.", root)
	return "PHP_CLI_SERVER_WORKERS=4 php -S 127.0.0.1:$PORT -t " + root
}

func configureLaravel(d *draft) {
	d.report.Sources = append(d.report.Sources, "Laravel")
	d.exclude("/bootstrap/cache/*.php", "/public/storage") // The cached configuration has the values of .env.
	d.share("storage/")
	if d.project.mentions(`database\.sqlite`, "config/database.php") {
		d.share("database/database.sqlite")
	}
	d.prepare = append(d.prepare, "php artisan storage:link")
	d.proposeMigration("php artisan migrate --force")
}
