package scaffold

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

// maxSharedPaths is the limit of the option shared.
const maxSharedPaths = 100

// dataFolders lists the folders in which apps usually write their data.
var dataFolders = []string{"data", "instance", "storage", "uploads", "public/uploads"}

// unsharableName matches the paths that the syntax of the option shared cannot express.
var unsharableName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`[,\pC\x{fffd}]|\pZ[;#]|^\pZ|\pZ$`)
})

// dependencyFiles lists the files that may name a driver for SQLite.
var dependencyFiles = []string{
	"package.json", "Gemfile", "go.mod", "composer.json", "requirements.txt", "pyproject.toml", "Pipfile",
}

// multiProcessStacks lists the stacks whose apps are built to run several processes on the same data.
var multiProcessStacks = []string{"Django", "Rails", "Flask", "FastAPI", "PHP"}

// protectLocalFiles keeps passwords and databases out of the upload, and keeps the hosts' data across deploys. The
// patterns do not depend on .gitignore, and also cover files that the user creates later.
func (d *draft) protectLocalFiles() {
	found := d.project.survey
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
	// The patterns with a hyphen match SQLite's -wal, -shm and -journal files.
	for _, extension := range databaseExtensions {
		d.exclude("*"+extension, "*"+extension+"-*")
	}
	for _, name := range found.databases {
		if !isDatabaseName(name) {
			pattern := makePattern(name)
			d.exclude(pattern, pattern+"-wal", pattern+"-shm", pattern+"-journal")
		}
	}
	d.shareData(found.listDatabases())
	d.isSticky = len(d.shared) > 0 || found.hasSQLiteInCode || d.project.mentions(`(?i)sqlite`, dependencyFiles...)
	if d.isSticky {
		d.assume("The app may keep data on its host, so it runs on one host. To spread it, set sticky=false.")
	}
	if d.needsSingleWebProcess() {
		d.assume("Two processes of web could overwrite each other's data, so a deploy stops the old process first. " +
			"If they can share the data, remove max_per_node=1.")
	}
}

// needsSingleWebProcess reports whether the program web must do without a spare. A server that keeps its state in
// memory would overwrite the spare's files, and a server that locks its data cannot start twice.
func (d *draft) needsSingleWebProcess() bool {
	web := indexOf(d.programs, webProgram)
	isMultiProcess := func(source string) bool { return slices.Contains(multiProcessStacks, source) }
	return d.isSticky && web >= 0 && d.programs[web].static == "" && !slices.ContainsFunc(d.report.Sources, isMultiProcess)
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
			imported, strings.Join(omitted, ", "), d.report.App, console.QuoteWord(p.pathOf(".env")))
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

func (d *draft) shareData(databases []string) {
	// A static site writes nothing. Its folder data/, which Hugo creates empty, is for sources.
	runsCommands := slices.ContainsFunc(d.programs, func(p program) bool { return p.static == "" })
	for _, folder := range dataFolders {
		// Python's usual .gitignore lists Flask's instance/, which Django never uses.
		isUnused := folder == "instance" && !d.project.isFolder(folder) && d.project.mentions("DJANGO", "manage.py")
		if runsCommands && !isUnused && isDataFolder(d.project, folder, databases) {
			d.share(folder + "/")
		}
	}
	if runsCommands {
		d.shareWrittenFolders(".")
		d.shareIgnoredUploads()
	}
	for _, name := range databases {
		d.share(name)
	}
	if len(d.shared) > maxSharedPaths {
		d.project.fail(fmt.Errorf("the project has more than %d databases, the limit of the option shared: "+
			"move them into the folder data/, and run init again", maxSharedPaths))
	}
	if len(d.shared) == 0 && d.isPlainPHP() {
		d.addTask("Check where the app writes its settings, uploads and other data, and list those paths in shared. " +
			"init found none, and each deploy starts without the files that shared does not list.")
		return
	}
	if len(d.shared) == 0 {
		d.assume("No data was found. If the app writes any in its folder, " +
			"list the paths in shared, so that they outlive deploys.")
		return
	}
	d.assume("These shared paths outlive deploys. Add any others in which the app keeps data: %s",
		strings.Join(d.shared, ", "))
	if len(databases) > 0 {
		d.assume("The hosts start with empty databases. Local database files are not uploaded.")
	}
}

// isDataFolder reports whether a folder is meant for data, and has no code. Later deploys do not update a shared folder.
func isDataFolder(p *project, folder string, databases []string) bool {
	if p.isFile(folder) || !p.isFolder(path.Dir(folder)) || p.git.FindIgnored(path.Dir(folder)+"/any", false) != "" {
		return false
	}
	entries, _ := fs.ReadDir(p.files, folder) // The app may create the folder when it starts.
	for _, entry := range entries {
		name := folder + "/" + entry.Name()
		isDatabase := slices.ContainsFunc(databases, func(db string) bool { return strings.HasPrefix(name+"-", db+"-") })
		// Files such as .gitkeep, .htaccess and web.config only keep the folder in Git, or close it to visitors.
		isPlaceholder := strings.HasPrefix(entry.Name(), ".") || entry.Name() == "web.config"
		if !isDatabase && !isPlaceholder && p.git.FindIgnored(name, entry.IsDir()) == "" {
			return false
		}
	}
	hasDatabase := slices.ContainsFunc(databases, func(db string) bool { return path.Dir(db) == folder })
	return hasDatabase || p.isFolder(folder) || p.git.FindIgnored(folder+"/any", false) != ""
}

// isShared reports whether a shared folder contains a file, or a folder with a final slash.
func (d *draft) isShared(name string) bool {
	return slices.ContainsFunc(d.shared, func(other string) bool {
		return strings.HasSuffix(other, "/") && strings.HasPrefix(name, other)
	})
}

// share adds a file, or a folder with a final slash, to the option shared, unless a shared folder contains it.
func (d *draft) share(name string) {
	if d.isShared(name) {
		return
	}
	if unsharableName().MatchString(name) {
		d.project.fail(fmt.Errorf("the option shared cannot list the database %q: "+
			"give it a name without punctuation, and run init again", name))
	}
	if strings.HasSuffix(name, "/") {
		d.shared = slices.DeleteFunc(d.shared, func(other string) bool { return strings.HasPrefix(other, name) })
	}
	d.shared = appendNew(d.shared, name)
}
