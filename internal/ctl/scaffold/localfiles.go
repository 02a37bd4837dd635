package scaffold

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/lib/gitignore"
	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// maxSharedPaths is the limit of the option shared.
const maxSharedPaths = 100

// unsharableName matches the paths that the syntax of the option shared cannot express.
var unsharableName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`[,\pC\x{fffd}]|\pZ[;#]|^\pZ|\pZ$`)
})

// dependencyFiles lists the files that may name a driver for SQLite.
var dependencyFiles = []string{
	"package.json", "Gemfile", "go.mod", "composer.json", "requirements.txt", "pyproject.toml", "Pipfile",
}

// databaseStacks lists the stacks whose apps keep their records in a database, and not in the memory of a process.
var databaseStacks = []string{"Django", "Rails", "PHP"}

// databasePackages has a row for each language in which the dependencies show that an app has a database. The expression
// matches the drivers and ORMs.
var databasePackages = []struct {
	manifests  []string
	expression string
}{
	{pythonManifests, `(?i)^[^#\n]*\b(sqlalchemy|sqlmodel|peewee|pony|tortoise-orm|psycopg2?|asyncpg|pg8000|pymysql|` +
		`mysqlclient|mysql-connector|aiomysql|asyncmy|mariadb|aiosqlite|pymongo|mongoengine|motor|beanie)\b`},
	{[]string{"package.json"}, `"(pg|postgres|mysql2?|mariadb|sqlite3|better-sqlite3|mongodb|mongoose|@prisma/client|` +
		`sequelize|typeorm|knex|kysely|drizzle-orm|@mikro-orm/core)"\s*:`},
	{[]string{"Gemfile"}, `^\s*gem\s+["'](activerecord|sinatra-activerecord|sequel|pg|mysql2|trilogy|sqlite3|mongoid)["']`},
	{[]string{"go.mod"}, `(jackc/pgx|lib/pq|go-sql-driver/mysql|go-sqlite3|modernc\.org/sqlite|gorm\.io/gorm|` +
		`mongo-driver)\S* \S+\s*$`}, // An indirect dependency has a comment after its version.
}

// sharingMaxPerNode is the max_per_node of apps with a database. Any value above 1 allows a spare, and this one leaves
// room to scale.
const sharingMaxPerNode = "8"

// protectLocalFiles keeps passwords and local databases out of the upload, whatever .gitignore says, and keeps the
// hosts' data across deploys.
func (d *draft) protectLocalFiles() {
	found := d.project.survey
	d.shareData()
	d.excludeDatabases()
	d.excluded = slices.DeleteFunc(d.excluded, d.project.excludesTrackedFile)
	for _, folder := range found.virtualEnvs {
		d.exclude(makePattern(folder))
	}
	d.exclude(envFilePatterns...)
	if len(found.envFiles) > 0 {
		d.assume("These files may hold passwords, and are not uploaded: %s", strings.Join(found.envFiles, ", "))
	}
	if name := d.project.find(".env.production", ".env"); name != "" {
		d.report.EnvFile = d.project.pathOf(name)
		d.addTask("Check that the values in %s are those for production.", name)
		d.nameOmittedVariables(name)
	}
	d.isSticky = len(d.shared) > 0 || found.usesSQLite || d.project.mentions(`(?i)sqlite`, dependencyFiles...)
	if d.isSticky {
		d.assume("The app may keep data on its host, so it runs on one host. To spread it, set sticky=false.")
	}
}

// keepsRecordsInDatabase reports whether several processes of web can share the app's data.
func (d *draft) keepsRecordsInDatabase() bool {
	for _, packages := range databasePackages {
		if d.project.mentions(packages.expression, packages.manifests...) {
			return true
		}
	}
	return slices.ContainsFunc(d.report.Sources, func(source string) bool { return slices.Contains(databaseStacks, source) })
}

// nameOmittedVariables reports which variables of .env the imported file lacks. Many frameworks load both files,
// but .env may hold development values, so the user decides whether to import them.
func (d *draft) nameOmittedVariables(imported string) {
	p := d.project
	provided := listVariables(p.read(imported))
	omitted := slices.DeleteFunc(listVariables(p.read(".env")), func(name string) bool {
		return slices.Contains(provided, name)
	})
	if len(omitted) > 0 {
		d.addTask("%s lacks these variables of .env: %s. Add those that the hosts need, or first run: "+
			"supervisorctl secret import %s %s",
			imported, strings.Join(omitted, ", "), d.report.App, shellword.Quote(p.pathOf(".env")))
	}
}

// listVariables returns the names in a dotenv file. It skips quoted values, whose lines may look like assignments.
func listVariables(text string) (names []string) {
	assignment := regexp.MustCompile(`(?m)^[ \t]*(?:export[ \t]+)?(\w+)[ \t]*=[ \t]*(?:"(?:\\.|[^"])*"|'[^']*')?`)
	for _, match := range assignment.FindAllStringSubmatch(text, -1) {
		names = appendNew(names, match[1])
	}
	return names
}

// excludeDatabases leaves out the databases that Git does not track, and those that a local run may create in a shared
// path. A pattern for the whole project would also drop a database that is committed later.
func (d *draft) excludeDatabases() {
	p := d.project
	for _, name := range slices.Concat(d.shared, p.survey.databases) {
		switch pattern := makePattern(name); {
		case slices.Contains(p.git.Tracked, name):
		case !strings.HasSuffix(name, "/"):
			d.exclude(pattern, pattern+"-wal", pattern+"-shm", pattern+"-journal")
			d.assume("Databases that Git does not track are not uploaded, so they start empty on the hosts.")
			if d.needsPHPServer && !isDatabaseName(name) {
				d.share(name) // Apache hides a database only if it has such a name, or is shared.
			}
		case !ignoresContents(p, path.Clean(name)):
			d.exclude(pattern+"**/*.db", pattern+"**/*.db-*", pattern+"**/*.sqlite*")
		}
	}
}

// excludesTrackedFile reports whether a pattern would leave out a file that Git tracks, other than a placeholder.
func (p *project) excludesTrackedFile(pattern string) bool {
	parsed, _ := gitignore.Parse([]string{pattern}) // Create reports an invalid pattern.
	return slices.ContainsFunc(p.git.Tracked, func(file string) bool {
		for name := file; name != "."; name = path.Dir(name) {
			if parsed.Match(name, name != file) {
				return !isPlaceholder(p, file)
			}
		}
		return false
	})
}

// shareData shares data paths beyond those already shared for the detected languages and frameworks. It adds only
// conventional paths, because the daemon detects any other files that the app writes.
func (d *draft) shareData() {
	// A static site writes nothing. Its folder data/, which Hugo creates empty, is for sources.
	if slices.ContainsFunc(d.programs, func(p program) bool { return p.static == "" }) {
		d.shareFolders(".")
	}
	for _, name := range d.project.survey.namedDatabases {
		d.share(name)
	}
	d.shared = d.shared[:min(len(d.shared), maxSharedPaths)]
	if len(d.shared) > 0 {
		d.assume("These shared paths outlive deploys, and only the first deploy fills them: %s", strings.Join(d.shared, ", "))
	}
	d.assume("If the app writes files outside shared, the next deploy is refused, and prints the line to add.")
}

// isShared reports whether a shared folder contains a file, or a folder with a final slash.
func (d *draft) isShared(name string) bool {
	return slices.ContainsFunc(d.shared, func(other string) bool {
		return strings.HasSuffix(other, "/") && strings.HasPrefix(name, other)
	})
}

// share adds a file, or a folder with a final slash, to the option shared, if that is necessary and possible.
func (d *draft) share(name string) {
	if d.isShared(name) || unsharableName().MatchString(name) {
		return
	}
	if strings.HasSuffix(name, "/") {
		d.shared = slices.DeleteFunc(d.shared, func(other string) bool { return strings.HasPrefix(other, name) })
	}
	d.shared = appendNew(d.shared, name)
}
