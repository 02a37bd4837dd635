package scaffold

import "slices"

// row names a language, a tool or a framework for which init writes commands.
type row struct {
	name string
	// isUntested is true if no test runs the row's commands with the real tool.
	isUntested bool
}

// rows lists all rows. A test compares it with the projects that "make nightly" deploys.
var rows = []row{
	{name: "Django"},
	{name: "Channels"},
	{name: "Celery"},
	{name: "Celery beat"},
	{name: "django-celery-beat", isUntested: true},
	{name: "Flask"},
	{name: "Flask-Migrate"},
	{name: "FastAPI"},
	{name: "Alembic"},
	{name: "uv"},
	{name: "requirements.txt"},
	{name: "Pipenv"},
	{name: "Pipenv without a lock"},
	{name: "Poetry"},
	{name: "a Python package"},
	{name: "pyproject.toml"},

	{name: "Ruby"},
	{name: "Puma"},
	{name: "rackup"},
	{name: "Rails"},
	{name: "Rails' asset pipeline"},
	{name: "Sidekiq", isUntested: true},
	{name: "Solid Queue", isUntested: true},

	{name: "PHP"},
	{name: "Go"},

	{name: "Node"},
	{name: "pnpm"},
	{name: "Yarn"},
	{name: "Yarn 1"},
	{name: "Bun"},
	{name: "npm"},
	{name: "npm without a lock"},
	{name: "Heroku's build scripts"},
	{name: "Prisma", isUntested: true},
	{name: "Next.js"},
	{name: "Next.js' export"},
	{name: "SvelteKit"},
	{name: "SvelteKit's adapter-static"},
	{name: "Nuxt", isUntested: true},
	{name: "Nuxt's generate", isUntested: true},

	{name: "HTML"},
	{name: "Hugo"},
	{name: "Jekyll"},
	{name: "Eleventy"},
	{name: "Vite"},
	{name: "Astro", isUntested: true},
	{name: "Angular", isUntested: true},
	{name: "Create React App", isUntested: true},
	{name: "Docusaurus", isUntested: true},
	{name: "Gatsby", isUntested: true},
	{name: "Parcel", isUntested: true},
	{name: "Vue CLI", isUntested: true},
}

// useRow records that the app file has commands for the named tool or framework. It warns the user unless rows lists
// the name as tested.
func (d *draft) useRow(name string) {
	if !slices.Contains(d.report.Sources, name) {
		d.tools = appendNew(d.tools, name)
	}
	if !slices.Contains(rows, row{name: name}) {
		d.addTask("Check the commands for %s, which are untested.", name)
	}
}
