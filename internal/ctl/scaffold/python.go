package scaffold

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/shellword"
)

const (
	venvTools       = ".venv/bin"
	venvPip         = venvTools + "/pip install"
	createVenv      = "python3 -m venv .venv"
	gunicornCommand = "gunicorn --bind 127.0.0.1:$PORT --threads 4"
	daphneCommand   = "daphne --bind 127.0.0.1 --port $PORT --proxy-headers"
	pythonCommands  = "python3?|gunicorn|uvicorn|hypercorn|daphne|waitress|flask|celery"
)

var (
	requirementsFiles = []string{"requirements/prod*.txt", "requirements.txt", "requirements/base.txt"}
	pythonManifests   = append([]string{"pyproject.toml", "Pipfile"}, requirementsFiles...)
)

// pythonManager describes a way to give each version a virtual environment in .venv.
type pythonManager struct {
	row, hostTool string
	isUsedBy      func(*project) bool
	// manifests lists the files that may declare the dependencies. The first that exists replaces MANIFEST in steps.
	manifests, steps []string
	// pip adds a package. It is venvPip unless it is set.
	pip string
}

var pyproject = []string{"pyproject.toml"}

// pythonManagers is sorted by precedence.
var pythonManagers = []pythonManager{
	{
		row: "uv", hostTool: "uv", isUsedBy: hasFile("uv.lock"), manifests: pyproject,
		steps: []string{"uv sync --frozen --no-dev"}, pip: "uv pip install",
	},
	{
		row: "requirements.txt", hostTool: "python3-venv", isUsedBy: hasFile(requirementsFiles...),
		manifests: requirementsFiles, steps: []string{createVenv, venvPip + " -r MANIFEST"},
	},
	{
		// Without --deploy, each host would replace an outdated Pipfile.lock and install untested versions.
		row: "Pipenv", hostTool: "pipenv", isUsedBy: hasFile("Pipfile.lock"), manifests: []string{"Pipfile"},
		steps: []string{"PIPENV_VENV_IN_PROJECT=1 pipenv install --deploy"},
	},
	{
		row: "Pipenv without a lock", hostTool: "pipenv", isUsedBy: hasFile("Pipfile"), manifests: []string{"Pipfile"},
		steps: []string{"PIPENV_VENV_IN_PROJECT=1 pipenv install"},
	},
	{
		row: "Poetry", hostTool: "poetry", manifests: pyproject,
		isUsedBy: func(p *project) bool { return p.has("poetry.lock") || p.mentions(`^\[tool\.poetry`, pyproject...) },
		steps:    []string{"POETRY_VIRTUALENVS_IN_PROJECT=true poetry install --only main --no-root"},
	},
	{
		row: "a Python package", hostTool: "python3-venv", isUsedBy: hasText(`^\[build-system\]`, pyproject...),
		manifests: pyproject, steps: []string{createVenv, venvPip + " ."},
	},
	{
		// The project is not a package, and pip cannot install only its dependencies.
		row: "pyproject.toml", hostTool: "python3-venv 3.11 or later", isUsedBy: hasText(`^dependencies\s*=`, pyproject...),
		manifests: pyproject,
		steps: []string{
			createVenv,
			`python3 -c 'import tomllib; ` +
				`print(*tomllib.load(open("pyproject.toml","rb"))["project"]["dependencies"],sep="\n")' >.venv/requirements.txt`,
			venvPip + " -r .venv/requirements.txt",
		},
	},
}

// choosePythonManager returns the first package manager that the project uses. isFound is false if the project declares
// no dependencies, for example if its pyproject.toml only configures development tools.
func choosePythonManager(p *project) (manager pythonManager, isFound bool) {
	for _, m := range pythonManagers {
		if m.isUsedBy(p) {
			return m, true
		}
	}
	return pythonManager{}, false
}

// installPythonPackages does nothing when it is called again.
func installPythonPackages(d *draft) {
	manager, isFound := choosePythonManager(d.project)
	if !isFound || slices.Contains(d.toolFolders, venvTools) {
		return
	}
	for _, step := range manager.steps {
		if step == createVenv && len(d.procfile) == 0 {
			// Reusing the host's packages avoids compiling database drivers. A Procfile cannot use those packages,
			// because pip would not put their commands into the virtual environment.
			step += " --system-site-packages"
		}
		manifest := shellword.Quote(d.project.find(manager.manifests...))
		d.prepare = append(d.prepare, strings.Replace(step, "MANIFEST", manifest, 1))
	}
	d.useRow(manager.row)
	d.requireTools("python3", manager.hostTool)
	d.toolFolders = append(d.toolFolders, venvTools)
	d.exclude("/.venv", "/venv", "__pycache__/")
}

// preparePython adds the steps that install the app's dependencies, and returns the Python interpreter to run. If the
// project declares no dependencies, preparePython tells the user that the hosts must have the given packages.
func (d *draft) preparePython(packages ...string) string {
	installPythonPackages(d)
	if slices.Contains(d.toolFolders, venvTools) {
		return venvTools + "/python"
	}
	d.requireTools("python3")
	d.requireTools(packages...)
	d.assume("The hosts have the app's Python packages, because the project has no requirements.txt.")
	return "python3"
}

// unbufferPython makes the lines that Python prints reach the log at once. Python would hold them back, and lose them
// if it is killed.
func (d *draft) unbufferPython() {
	// A line of the Procfile may also start Python through a script.
	hasPythonCode := d.project.has(pythonManifests...) || d.project.has("*.py", "*/*.py")
	mayUseScript := len(d.procfile) > 0 && hasPythonCode
	mayStartPython := d.procfileMentions(pythonCommands+"|py") || mayUseScript
	if mayStartPython || slices.Contains(d.report.HostTools, "python3") {
		d.environment = append(d.environment, `PYTHONUNBUFFERED="1"`)
	}
}

// proposePythonServer proposes the program web, and installs its server unless the project depends on that.
func (d *draft) proposePythonServer(server, command string) {
	manager, hasManager := choosePythonManager(d.project)
	if d.proposeProgram(webProgram, command) && hasManager &&
		!d.project.mentions(`(?i)^[^#\n]*\b`+server+`\b`, d.project.find(manager.manifests...)) {
		d.prepare = append(d.prepare, cmp.Or(manager.pip, venvPip)+" "+server)
	}
}

// isDjangoProject reports whether the project has Django's manage.py. Flask and FastAPI projects use that name too.
func isDjangoProject(p *project) bool {
	return p.mentions(`(?i)django`, "manage.py") || p.has("manage.py") && !p.mentions(`(?i)flask|fastapi`, "manage.py")
}

func configureDjango(d *draft) {
	p := d.project
	python := d.preparePython("Django")
	module := p.search(`DJANGO_SETTINGS_MODULE["']\s*[,\]][\s=]*["']([\w.]+)`, "manage.py")
	site, _, _ := strings.Cut(module, ".")
	settings := []string{"settings.py", "*/settings.py", "*/settings/*.py", strings.ReplaceAll(module, ".", "/") + ".py"}
	proposeDjangoServer(d, python, site, settings)
	proposeCelery(d, python, site, settings)
	d.proposeMigration(python + " manage.py migrate --noinput")
	buildAssets(d)

	if p.mentions(`^\s*STATIC_ROOT\s*=`, settings...) {
		d.prepare = append(d.prepare, python+" manage.py collectstatic --noinput")
	}
	if p.mentions(`contrib\.staticfiles`, settings...) && !p.mentions("whitenoise", settings...) {
		d.addTask("Add WhiteNoise to the project if it has static files, because the app server does not serve them.")
	}
	if media := p.search(`^MEDIA_ROOT\s*=.*BASE_DIR[\s,/]+["'](\w[\w/-]*)["']\)*[ \t]*(?:#.*)?$`, settings...); media != "" {
		d.share(path.Clean(media) + "/")
	}
	if name := p.search(`^[^#\n]*\bNAME\b.*BASE_DIR[\s,/]+["'](\w[\w-]*\.(?:db|sqlite3?))["']`, settings...); name != "" {
		d.share(name)
	}
	if p.mentions(`^DEBUG\s*=\s*True`, settings...) {
		d.addTask("Make sure that Django's DEBUG is off on the hosts, because its error pages show the settings.")
	}
	if strings.HasSuffix(module, ".local") || strings.Contains(module, ".dev") {
		d.addTask("Set DJANGO_SETTINGS_MODULE as a secret, because manage.py defaults to %s.", module)
	}
	for _, entry := range d.domains {
		if !p.mentions(regexp.QuoteMeta(entry.Name), settings...) {
			d.addTask("Make sure that Django's ALLOWED_HOSTS and CSRF_TRUSTED_ORIGINS allow %s.", entry.Name)
		}
	}
}

// proposeDjangoServer prefers WSGI unless the project uses Channels, because Django generates asgi.py for every project.
func proposeDjangoServer(d *draft, python, site string, settings []string) {
	if !d.needsProgram(webProgram) {
		return
	}
	p := d.project
	wsgi, asgi := p.find(site+"/wsgi.py", "wsgi.py", "*/wsgi.py"), p.find(site+"/asgi.py", "asgi.py", "*/asgi.py")
	needsASGI := p.mentions(`^[^#\n]*(["'](channels|daphne)["']\s*[,\])\n]|CHANNEL_LAYERS)`, settings...) &&
		p.mentions(`^\s*ASGI_APPLICATION\b`, settings...) || p.mentions(`^\s*from channels\b`, asgi)
	switch {
	case asgi != "" && (needsASGI || wsgi == ""):
		d.useRow("Channels")
		d.preparePython("daphne")
		d.proposePythonServer("daphne", python+" -m "+daphneCommand+" "+formatModule(asgi)+":application")
	case wsgi != "":
		d.preparePython("gunicorn")
		d.proposePythonServer("gunicorn", python+" -m "+gunicornCommand+" "+formatModule(wsgi))
		if needsASGI || p.mentions(`(?i)^[^#\n]*(websocket|socketio)`, asgi) {
			d.addTask("If the app has WebSockets, start its asgi.py with daphne or uvicorn. gunicorn serves only %s.", wsgi)
		}
	}
}

// proposeCelery proposes a worker, and the beat scheduler if the project has periodic tasks.
func proposeCelery(d *draft, python, site string, settings []string) {
	p := d.project
	app := p.find(site+"/celery.py", site+"/celery_app.py")
	celery := python + " -m celery --app " + formatModule(app)
	if app == "" || !d.proposeProgram("worker", celery+" worker --concurrency 2") {
		return
	}
	d.useRow("Celery")
	code := append([]string{app, "*/tasks.py", "celeryconfig.py", "*/celeryconfig.py"}, settings...)
	switch {
	case p.mentions(`^[^#\n]*django_celery_beat`, code...) && !p.mentions(`(?i)^[^#\n]*beat_scheduler`, code...):
		d.useRow("django-celery-beat")
		d.proposeProgram("beat", celery+" beat --scheduler django_celery_beat.schedulers:DatabaseScheduler")
	case p.mentions(`(?i)^[^#\n]*(beat_schedule|add_periodic_task)`, code...):
		d.useRow("Celery beat")
		// The file has the time of each task's last run. If the file were in the version's folder, each deploy would lose
		// those times and postpone the tasks.
		d.proposeProgram("beat", celery+` beat --schedule "$HOME/celerybeat-schedule-$SUPERVISOR_GROUP_NAME"`)
	}
}

// formatModule returns the name of the Python module in a file, as a word for the shell.
func formatModule(file string) string {
	return shellword.Quote(strings.ReplaceAll(strings.TrimSuffix(file, ".py"), "/", "."))
}
