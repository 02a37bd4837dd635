package appdir

import (
	"slices"
	"strings"
)

// The built-in disposable patterns name the caches, logs, locks and compiled files of the stacks that init knows. The
// manual lists them.
var (
	// builtInCaches also covers databases, because these names say that the content is temporary.
	builtInCaches = []string{
		"__pycache__/", "tmp/", "cache/", ".*cache", "/*.log", "*.pid", "celerybeat-schedule*",
		"__cache__/", "*[-_]cache/", "http_cache.sqlite",
		// The lock of an installer is meant to last: without it, any visitor can install the app again.
		"*.lock", "!*install*.lock", "!*setup*.lock", "!**/install*/*.lock", "!**/setup/*.lock",
	}
	// builtInMixed covers no database, because some apps keep theirs among packages, build results or logs.
	builtInMixed = slices.Concat(builtInLogs, builtInNode, builtInPython, builtInOtherStacks)
	// builtInLogs lacks *.log, because stores such as LevelDB keep their records in files with that extension, and
	// visitors upload such files. See also looksDisposable.
	builtInLogs = []string{
		"log/", "logs/", "/*.log.*", "/nohup.out", "error_log", "*debug.log", "*error.log", "*access.log",
		"app.log", "server.log", "django.log", "gunicorn.log", "celery.log",
		"!**/upload/**/*.log", "!**/uploads/**/*.log", "!**/media/**/*.log", "!**/attachments/**/*.log",
	}
	builtInNode = []string{
		packagesFolder, "package-lock.json", "pnpm-lock.yaml", "bun.lockb", ".yarn/", ".pnp.*", "*.tsbuildinfo",
		".next/", "next-env.d.ts", ".nuxt/", ".svelte-kit/", ".astro/", ".angular/", ".docusaurus/", ".vite/", ".turbo/",
	}
	builtInPython = []string{
		"*.pyc", ".venv/", "/venv/", "*.egg-info/", "**/LC_MESSAGES/*.mo", "/staticfiles/", "/static/admin/", "CACHE/",
	}
	builtInOtherStacks = []string{
		"/vendor/", "/.bundle/", "/db/schema.rb", "/db/structure.sql", ".sprockets-manifest-*",
		"storage/framework/", "templates_c/", "/_site/", ".jekyll-metadata", "/resources/_gen/",
	}
	// builtInHome names what shells, package managers and browsers keep in a home folder.
	builtInHome = []string{
		"/.bash_history", "/.ash_history", "/.zsh_history", "/.python_history", "/.node_repl_history", "/.irb_history",
		"/.psql_history", "/.mysql_history", "/.sqlite_history", "/.rediscli_history", "/.config/psysh/psysh_history",
		"/.ipython/*/history.sqlite", "/.lesshst", "/.viminfo", "/.wget-hsts",
		"/.npm/", "/.pnpm-store/", "/.local/share/pnpm/", "/.local/state/pnpm/", "/.config/configstore/update-notifier-*",
		"/.bun/install/", "/.gem/", "/.local/share/virtualenvs/", "/.local/share/uv/", "/go/pkg/", "/.config/go/telemetry/",
		"/.pki/nssdb/", "/.local/share/pki/nssdb/", "cert9.db", "key4.db", "pkcs11.txt", "Crash Reports/",
		"/.config/*-headless/scoped_dir*/", // Headless Chromium has a temporary profile while it runs.
	}
)

// packagesFolder holds installed packages, some of which come with databases.
const packagesFolder = "node_modules/"

// standaloneFolder is a copy of a Next.js project, in which the server runs and stores its uploads.
const standaloneFolder = ".next/standalone"

// buildFolders and compiledEndings describe the code that a build writes. The folders are not disposable as a whole,
// because a server that runs there may store its uploads beside its code.
var (
	buildFolders    = strings.Fields("dist/ build/ .output/ public/assets/ public/build/ public/packs/")
	compiledEndings = strings.Fields(".js .cjs .mjs .css .map .d.ts .js.gz .css.gz /index.html manifest.json")
)

// isCompiled reports whether a file of a version looks like the result of a build: code in a usual build folder, or an
// executable in the ELF format. Such a file causes no refusal. The removal of the version still sets it aside, because
// this is only a guess.
func (e entry) isCompiled() bool {
	isInBuild := slices.ContainsFunc(buildFolders, func(folder string) bool { return strings.HasPrefix(e.name, folder) })
	isCode := slices.ContainsFunc(compiledEndings, func(ending string) bool { return strings.HasSuffix(e.name, ending) })
	return isInBuild && isCode || e.stat.Mode&0o100 != 0 && e.beginsWith("\x7fELF")
}
