package scaffold

import (
	"cmp"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/shellword"
)

var phpIndexFiles = []string{
	"public/index.php", "web/index.php", "webroot/index.php", "index.php",
	"public_html/index.php", "htdocs/index.php", "www/index.php", "docroot/index.php",
}

func installComposerPackages(d *draft) {
	p := d.project
	// Only the names of packages have a slash. The other requirements are PHP and its extensions.
	if !p.mentions(`"require"\s*:\s*\{[^}]*/|"autoload"`, "composer.json") {
		return
	}
	if p.has("symfony.lock") {
		d.assume("The commands for Symfony are untested.")
		d.environment = append(d.environment, `APP_ENV="prod"`)
		d.prepare = append(d.prepare, "touch .env") // Symfony does not start without this file.
	}
	d.requireTools("php")
	vendor := path.Clean(cmp.Or(p.search(`"vendor-dir"\s*:\s*"(?:\./)?(\w[\w/-]*)"`, "composer.json"), "vendor")) + "/"
	if p.has(vendor+"autoload.php") && p.git.FindIgnored(vendor+"autoload.php", false) == "" {
		d.assume("Git does not ignore %s, so it is uploaded, and the hosts do not run Composer.", vendor)
		return
	}
	d.requireTools("composer")
	d.exclude("/" + vendor)
	d.prepare = append(d.prepare, "composer install --no-dev --no-interaction --optimize-autoloader")
}

func configurePHP(d *draft) {
	p := d.project
	buildAssets(d)
	if web := indexOf(d.procfile, webProgram); web >= 0 {
		d.procfile[web].command = replacePHPServer(d, d.procfile[web].command)
	} else if d.needsProgram(webProgram) {
		command := skeletonCommand
		if root := findDocumentRoot(p); root != "" {
			command = "exec " + usePHPServer(d, root)
		}
		d.proposeProgram(webProgram, command)
	}
	if p.has("artisan") {
		configureLaravel(d)
	}
}

// findDocumentRoot returns the folder that visitors may see, or "".
func findDocumentRoot(p *project) string {
	if index := p.find(phpIndexFiles...); index != "" {
		return path.Dir(index)
	}
	// Pages that need no build may have scripts beside them, such as contact.php or api/index.php.
	page := p.find("public/index.html", "index.html")
	isOtherServer := func(name string) bool { return path.Ext(name) != ".php" }
	hasOtherStack := slices.ContainsFunc(p.glob(serverFiles...), isOtherServer) ||
		p.has("package.json", "go.mod", "Gemfile") || isHugoSite(p)
	if page != "" && !hasOtherStack && len(p.findBelow(path.Dir(page), "*.php")) > 0 {
		return path.Dir(page)
	}
	return ""
}

// replacePHPServer replaces Heroku's servers and PHP's built-in server in a command of a Procfile. It keeps the steps
// before the server, and the document root.
func replacePHPServer(d *draft, command string) string {
	const (
		heroku  = `(?:\$\([^)]*\))?[^\s;&|]*heroku-php-(?:apache2|nginx)`
		builtIn = `\bphp\s+(?:artisan\s+serve\b|(?:[^;&|]*\s)?-S\s)`
	)
	at := regexp.MustCompile(`(?:exec\s+)?(?:(` + heroku + `)|` + builtIn + `)[^;&|#>]*`).FindStringSubmatchIndex(command)
	if at == nil {
		return command
	}
	before, server, after := command[:at[0]], strings.TrimSpace(command[at[0]:at[1]]), command[at[1]:]
	var root string
	if isHeroku := at[2] >= 0; isHeroku {
		root = parseHerokuArguments(d, strings.Fields(command[at[3]:at[1]]))
	} else if match := regexp.MustCompile(`\s-t\s*(\S+)`).FindStringSubmatch(server); match != nil {
		root = match[1]
	}
	if root == "" && d.project.has("index.php") && !d.project.has("artisan") {
		root = "." // That is the default of these servers.
	}
	root = cmp.Or(strings.Trim(root, `"'`), findDocumentRoot(d.project))
	if root == "" || !fs.ValidPath(path.Clean(root)) || !d.project.isFolder(path.Clean(root)) ||
		regexp.MustCompile(`\bcd\s`).MatchString(before) {
		d.addTask("Name the document root in the Procfile, as in web: heroku-php-apache2 public/, and run init again.")
		return skeletonCommand
	}
	d.assume("php-fpm replaces the Procfile's %s, which is made for Heroku or for development.", server)
	// With exec, the stop signal reaches serve.sh. exec is a shell builtin, so it cannot follow env.
	if !regexp.MustCompile(`\benv\s[^;&|]*$`).MatchString(before) {
		before += "exec "
	}
	return strings.TrimSpace(before + usePHPServer(d, path.Clean(root)) + " " + after)
}

// parseHerokuArguments returns the document root among the arguments of Heroku's server, or "".
func parseHerokuArguments(d *draft, arguments []string) (root string) {
	for i := 0; i < len(arguments); i++ {
		switch word := arguments[i]; {
		case slices.Contains([]string{"-C", "-c", "-F", "-f", "-i"}, word) && i+1 < len(arguments):
			i++
			d.addTask("Move the settings of %s, which is not used, to the files in %s/.", arguments[i], phpServerFolder)
		case word == "-l" || word == "-p":
			i++
		case !strings.HasPrefix(word, "-") && root == "":
			root = word
		}
	}
	return root
}

func configureLaravel(d *draft) {
	p := d.project
	d.report.Sources = append(d.report.Sources, "Laravel")
	d.requireTools("php")
	// The cached configuration has the values of .env, and public/hot leads to Vite's development server.
	d.exclude("/bootstrap/cache/*.php", "/public/storage", "/public/hot")
	d.environment = append(d.environment, `LOG_CHANNEL="stderr"`)
	d.share("storage/")
	if database := findLaravelDatabase(p); database != "" {
		// Laravel refuses a missing file, and Composer's scripts may already open it.
		d.share(database)
		d.prepare = slices.Insert(d.prepare, 0, "touch "+shellword.Quote(database))
	}
	d.prepare = append(d.prepare, "php artisan storage:link")
	d.proposeMigration("php artisan migrate --force")
	if p.mentions(`implements\b.*\bShouldQueue\b`, "app/*/*.php", "app/*/*/*.php") {
		d.proposeProgram("worker", "exec php artisan queue:work")
	}
	if p.mentions(`^\s*(\$schedule->|Schedule::)`, "app/Console/Kernel.php", "routes/console.php", "bootstrap/app.php") {
		d.proposeProgram("clock", "exec php artisan schedule:work")
	}
	envFile := p.find(".env.production", ".env")
	if !p.mentions(`^APP_KEY=["']?\w`, envFile) {
		d.addTask("Give Laravel a key: php artisan key:generate --show | supervisorctl secret set %s APP_KEY", d.report.App)
	}
	if p.mentions(`^LOG_CHANNEL=["']?(stack|single|daily)`, envFile) {
		d.addTask("Do not import LOG_CHANNEL from %s. Otherwise errors go to storage/logs/, and not to the program's log.",
			envFile)
	}
	if p.mentions(`^APP_DEBUG=["']?true`, envFile) {
		d.addTask("Do not import APP_DEBUG=true from %s, because error pages would show your code and settings.", envFile)
	}
}

// findLaravelDatabase returns the path of the SQLite file that the app may use, or "".
func findLaravelDatabase(p *project) string {
	const settings = "config/database.php"
	if name := p.search(`database_path\(["']([\w-]+\.(?:db|sqlite3?))["']\)`, settings); name != "" {
		return "database/" + name
	}
	if p.isFolder("database") && (!p.has(settings) || p.mentions(`database\.sqlite`, settings)) {
		return "database/database.sqlite" // Since version 11, the framework has this default.
	}
	return ""
}
