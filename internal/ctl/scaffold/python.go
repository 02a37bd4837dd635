package scaffold

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

const venvTools = ".venv/bin"

var (
	requirementsFiles = []string{"requirements/prod*.txt", "requirements.txt", "requirements/base.txt"}
	pythonManifests   = append([]string{"pyproject.toml", "Pipfile"}, requirementsFiles...)
)

// installPythonPackages gives each version a virtual environment in .venv.
func installPythonPackages(d *draft) {
	p := d.project
	createVenv, pip := "python3 -m venv .venv", venvTools+"/pip install"
	if len(d.procfile) == 0 {
		// Reusing the host's packages avoids compiling database drivers. A Procfile cannot use those packages,
		// because pip would not put their commands into the virtual environment.
		createVenv += " --system-site-packages"
	}
	tool, manifest := "python3-venv", "pyproject.toml"
	switch {
	case p.has("uv.lock"):
		tool, pip = "uv", "uv pip install"
		d.prepare = append(d.prepare, "uv sync --frozen --no-dev")
	case p.has(requirementsFiles...):
		manifest = p.find(requirementsFiles...)
		d.prepare = append(d.prepare, createVenv, pip+" -r "+console.QuoteWord(manifest))
	case p.has("Pipfile"):
		tool, manifest = "pipenv", "Pipfile"
		d.prepare = append(d.prepare, "PIPENV_VENV_IN_PROJECT=1 pipenv install")
	case p.has("poetry.lock") || p.mentions(`^\[tool\.poetry`, manifest):
		tool = "poetry"
		d.prepare = append(d.prepare, "POETRY_VIRTUALENVS_IN_PROJECT=true poetry install --only main --no-root")
	case p.mentions(`^\[build-system\]`, manifest):
		d.prepare = append(d.prepare, createVenv, pip+" .")
	case p.mentions(`^dependencies\s*=`, manifest):
		// The project is not a package, and pip cannot install only its dependencies.
		const list = `python3 -c 'import tomllib; ` +
			`print(*tomllib.load(open("pyproject.toml","rb"))["project"]["dependencies"],sep="\n")'`
		d.prepare = append(d.prepare, createVenv, list+" >.venv/requirements.txt", pip+" -r .venv/requirements.txt")
		d.assume("The hosts have Python 3.11 or later, which can read pyproject.toml.")
	default:
		return // The file only configures development tools.
	}
	if p.has("manage.py") && !d.hasProcfilePrograms() && !p.mentions(`(?i)^[^#\n]*\bgunicorn\b`, manifest) {
		d.prepare = append(d.prepare, pip+" gunicorn")
	}
	d.requireTools("python3", tool)
	d.toolFolders = append(d.toolFolders, venvTools)
	d.exclude("/.venv", "/venv", "__pycache__/")
}

func configureDjango(d *draft) {
	p := d.project
	python := venvTools + "/python"
	if !slices.Contains(d.toolFolders, venvTools) {
		python = "python3"
		d.requireTools("python3", "Django", "gunicorn")
		d.assume("The hosts have the app's Python packages, because the project has no requirements.txt.")
	}
	module := p.search(`DJANGO_SETTINGS_MODULE["']\s*[,\]][\s=]*["']([\w.]+)`, "manage.py")
	site, _, _ := strings.Cut(module, ".")
	if wsgi := p.find(site+"/wsgi.py", "wsgi.py", "*/wsgi.py"); wsgi != "" {
		d.proposeProgram(webProgram, python+" -m gunicorn --bind 127.0.0.1:$PORT --threads 4 "+formatModule(wsgi))
		if celery := p.find(site+"/celery.py", site+"/celery_app.py"); celery != "" {
			d.proposeProgram("worker", python+" -m celery --app "+formatModule(celery)+" worker --concurrency 2")
		}
	}
	d.proposeMigration(python + " manage.py migrate --noinput")
	buildAssets(d)

	settings := []string{"settings.py", "*/settings.py", "*/settings/*.py", strings.ReplaceAll(module, ".", "/") + ".py"}
	if p.mentions(`^\s*STATIC_ROOT\s*=`, settings...) {
		d.prepare = append(d.prepare, python+" manage.py collectstatic --noinput")
	}
	if p.mentions(`contrib\.staticfiles`, settings...) && !p.mentions("whitenoise", settings...) {
		d.addTask("Add WhiteNoise to the project if it has static files, because gunicorn does not serve them.")
	}
	if media := p.search(`^MEDIA_ROOT\s*=.*BASE_DIR[\s,/]+["'](\w[\w/-]*)["']\)*$`, settings...); media != "" {
		d.share(path.Clean(media) + "/")
	}
	if name := p.search(`^[^#\n]*\bNAME\b.*BASE_DIR[\s,/]+["'](db\.sqlite3)["']`, settings...); name != "" {
		d.share(name) // This is the database of Django's project template.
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

// formatModule returns the name of the Python module in a file, as a word for the shell.
func formatModule(file string) string {
	return console.QuoteWord(strings.ReplaceAll(strings.TrimSuffix(file, ".py"), "/", "."))
}
