package scaffold

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// pythonAppFiles lists the files that may create an app, with the likeliest first.
var pythonAppFiles = []string{
	"wsgi.py", "asgi.py", "app.py", "main.py", "*.py", "*/wsgi.py", "*/main.py", "*/app.py", "*/__init__.py",
	"src/*/main.py", "src/*/app.py", "src/*/__init__.py",
}

// pythonApp tells a server where to find the app of Flask or FastAPI.
type pythonApp struct {
	// root is the folder from which module is imported.
	root, module, name string
	isFactory          bool
	rank               int
}

// These are the ranks of a project's apps. An app that mounts others also serves their routes.
const (
	mountedApp = iota
	separateApp
	mountingApp
)

// createsPythonApp returns a test for the projects that create an app of this class.
func createsPythonApp(class string) func(*project) bool {
	return func(p *project) bool {
		call := `^[^#\n]*\b` + class + `\(`
		// A project in another language may have a helper in a subfolder.
		return p.mentions(call, "*.py") || p.has(pythonManifests...) && p.mentions(call, pythonAppFiles...)
	}
}

// findPythonApp searches the project for an app of the given class, Flask or FastAPI. If there are several candidates,
// it chooses the highest rank and asks the user to check that choice.
func findPythonApp(d *draft, class string) (app pythonApp, isFound bool) {
	apps := listPythonApps(d.project, class)
	if len(apps) == 0 {
		return pythonApp{}, false
	}
	app = slices.MaxFunc(apps, func(a, b pythonApp) int { return a.rank - b.rank })
	for _, other := range apps {
		if other.module == app.module && other.name == "app" && other.rank == app.rank {
			app = other
		}
	}
	for _, other := range apps {
		if other != app && other.rank != mountedApp && d.needsProgram(webProgram) {
			d.addTask("Check that web should serve %s:%s, and not %s:%s.", app.module, app.name, other.module, other.name)
		}
	}
	return app, true
}

// rankPythonApp returns the rank of the app that a variable of a module holds.
func rankPythonApp(code, name string) int {
	rank := separateApp
	mounts := regexp.MustCompile(`(?m)^\s*(\w+)\.(?:mount|host)\([^,]+,\s*(?:app\s*=\s*)?([\w.]+)\s*[,)]`)
	for _, match := range mounts.FindAllStringSubmatch(code, -1) {
		switch name {
		case match[2]:
			return mountedApp
		case match[1]:
			rank = mountingApp
		}
	}
	return rank
}

// listPythonApps returns the module-level variables that hold an app, or else the factory functions that need no
// arguments, in the order of pythonAppFiles.
func listPythonApps(p *project, class string) (apps []pythonApp) {
	const factories = `create_app\w*|make_app|get_app\w*`
	expressions := []string{
		`^(\w+)(?:\s*:[^=\n]+)?\s*=\s*(?:\w+\.)?(?:` + class + `|` + factories + `)\(`,
		`^def (` + factories + `)\((?:\s*(?:\*+\w*|\w+(?:\s*:[^=,)]+)?\s*=[^,)]+),?)*\s*\)`,
	}
	files := slices.DeleteFunc(appendNew(nil, p.glob(pythonAppFiles...)...), func(file string) bool {
		return testPath().MatchString(file) || strings.Contains(path.Base(file), "test")
	})
	for i, expression := range expressions {
		compiled := regexp.MustCompile("(?m)" + expression)
		for _, file := range files {
			code, root := p.read(file), "."
			if rest, isInSource := strings.CutPrefix(file, "src/"); isInSource && !p.has("src/__init__.py") {
				root, file = "src", rest
			}
			module := strings.TrimSuffix(strings.ReplaceAll(strings.TrimSuffix(file, ".py"), "/", "."), ".__init__")
			for _, match := range compiled.FindAllStringSubmatch(code, -1) {
				apps = append(apps, pythonApp{
					root: root, module: module, name: match[1], isFactory: i == 1, rank: rankPythonApp(code, match[1]),
				})
			}
		}
		if len(apps) > 0 {
			break
		}
	}
	return apps
}

func configureFlask(d *draft) {
	p := d.project
	python := d.preparePython("Flask", "gunicorn")
	app, isFound := findPythonApp(d, "Flask")
	code := append([]string{"*/*.py", "src/*/*.py", ".env", ".env.*"}, pythonAppFiles...)
	// Flask-SQLAlchemy also puts a database with a relative path there.
	usesInstance := p.mentions(`instance_path|instance_relative_config|sqlite:///`, code...)
	if usesInstance {
		d.share(path.Join(app.root, "instance") + "/")
	}
	if isFound {
		target := app.module + ":" + app.name
		if app.isFactory {
			target += "()"
		}
		target = shellword.Quote(target)
		d.proposePythonServer("gunicorn", app.formatRoot()+python+" -m "+gunicornCommand+" "+target)
		flask := app.formatRoot() + python + " -m flask --app " + target
		if p.has("migrations/alembic.ini") {
			if d.proposeMigration(flask + " db upgrade") {
				d.useRow("Flask-Migrate")
			}
		} else if usesInstance && d.needsProgram(webProgram) {
			d.addTask("If a command of the app creates its tables, run it once after the first deploy: "+
				"supervisorctl run %s -- env %s COMMAND", d.report.App, flask)
		}
	}
	buildAssets(d)
	if key := p.search(`(?i)^[^#\n]*(secret_key)["'\]]*\s*=\s*["']`, code...); key != "" {
		d.addTask("Make sure that the hosts do not use the %s in the code, because it signs the sessions.", key)
	}
	if len(d.domains) > 0 && !p.mentions("ProxyFix", code...) {
		d.assume("Flask sees every visitor as 127.0.0.1, unless the app uses Werkzeug's ProxyFix.")
	}
}

func configureFastAPI(d *draft) {
	python := d.preparePython("FastAPI", "uvicorn")
	if app, isFound := findPythonApp(d, "FastAPI"); isFound {
		command := app.formatRoot() + python + " -m uvicorn --host 127.0.0.1 --port $PORT "
		if app.isFactory {
			command += "--factory "
		}
		d.proposePythonServer("uvicorn", command+shellword.Quote(app.module+":"+app.name))
	}
	buildAssets(d)
	if d.project.has("alembic.ini") && d.proposeMigration(python+" -m alembic upgrade head") {
		d.useRow("Alembic")
	}
}

// formatRoot returns the start of a command that can import the app's module.
func (a pythonApp) formatRoot() string {
	if a.root == "." {
		return ""
	}
	return "PYTHONPATH=" + a.root + " "
}
