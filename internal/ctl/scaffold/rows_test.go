package scaffold

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestRowsAreTestedOrSaySo compares the table with the rows that the slow tests expect in the output of init.
func TestRowsAreTestedOrSaySo(t *testing.T) {
	covered := map[string]bool{}
	lists := regexp.MustCompile(`(?m)^(?:@project\("|Wrote supvisors.conf .*\(|  - The project also uses: )([^")\n]+)`)
	for _, path := range []string{"../../../docs/apps/recipes.md", "../../../test/nightly/stacks/projects.py"} {
		text, err := os.ReadFile(path)
		must(t, err)
		for _, match := range lists.FindAllStringSubmatch(string(text), -1) {
			for name := range strings.SplitSeq(match[1], ", ") {
				covered[name] = true
			}
		}
	}
	for _, r := range rows {
		if covered[r.name] == r.isUntested {
			t.Errorf("%s: isUntested is %v, and covered by a slow test is %v", r.name, r.isUntested, covered[r.name])
		}
	}
	var names []string
	for _, s := range stacks {
		names = append(names, s.name)
	}
	for _, m := range nodeManagers {
		names = append(names, m.row)
	}
	for _, m := range pythonManagers {
		names = append(names, m.row)
	}
	for _, f := range nodeFrameworks {
		names = append(names, f.row)
	}
	for _, name := range names {
		if name != "" && !slices.ContainsFunc(rows, func(r row) bool { return r.name == name }) {
			t.Errorf("the table rows lacks %s", name)
		}
	}
}

func TestDevServersAreRecognized(t *testing.T) {
	manifest := `{"scripts": {"//": ["note"], "dev": "cross-env A='b c' vite", "go": "yarn dev", "site": "eleventy",
		"loop": "npm run loop", "watch:js": "webpack serve", "live": "node server.js"}}`
	p, err := openProject(t.Context(), writeProject(t, "shop", files{
		"package.json": manifest, "app.py": "from flask import Flask\nif main:\n  app.run()", "bot.py": "app.run()",
	}))
	must(t, err)
	for want, lines := range map[bool][]string{
		true: {
			"vite", "vite --host", "vite preview", "react-scripts start", "astro dev", "ng serve", "next", "next dev -p 1",
			"npx @11ty/eleventy --serve --quiet", "nuxt dev", "webpack serve", "parcel src/index.html", "gatsby develop",
			"vue-cli-service serve", "docusaurus start", "nodemon a.js", "node --watch a.js", "bun --hot a.ts",
			"flask --app a run", "python3 -m flask run", "./manage.py migrate && python manage.py runserver 0:$PORT",
			"uv run uvicorn a:app --reload", "npm run go", "PORT=1 pnpm dev", "npm run site -- --serve", "run-p watch:*",
			`concurrently "node a" "npm:dev"`, "node node_modules/vite/bin/vite.js", "npx -y vite@5", "python app.py",
		},
		false: {
			"vite build", "next start", "nuxt start", "parcel build index.html", "npm run site", "npm run loop", "yarn live",
			"node vite.js", "./bin/next-server", "gunicorn flask_run:app", "flask db upgrade", "nest start", "python bot.py", "",
		},
	} {
		for _, line := range lines {
			if got := startsDevServer(p, line); got != want {
				t.Errorf("startsDevServer(%q) = %v", line, got)
			}
		}
	}
}

func TestProcfileKinds(t *testing.T) {
	for want, lines := range map[programKind][]string{
		permanent:   {"web: a", "worker: a", "mail_worker: a", "worker-2: a", "jobs: bundle exec sidekiq -c 2"},
		clock:       {"clock: a", "beat: a", "tick: celery -A a beat", "worker: celery -A a worker -B"},
		releaseStep: {"release: a", "postdeploy: a"},
		onRequest:   {"console: irb", "rake: rake", "migrate: a", "cron: artisan schedule:run", "drain: rake jobs:workoff"},
	} {
		for _, line := range lines {
			name, command, _ := strings.Cut(line, ": ")
			if got := classifyLine(name, command); got != want {
				t.Errorf("%q has the kind %d, want %d", line, got, want)
			}
		}
	}
}

// nodeProject returns a project with a package.json, and with further pairs of a path and its content.
func nodeProject(build, start, dependency string, more ...string) files {
	manifest, _ := json.Marshal(map[string]map[string]string{
		"scripts": {"build": build, "start": start}, "dependencies": {dependency: "1"},
	})
	project := files{"package.json": string(manifest)}
	for pair := range slices.Chunk(more, 2) {
		project[pair[0]] = pair[1]
	}
	return project
}

func TestRows(t *testing.T) { checkProjects(t, rowProjects) }

var rowProjects = map[string]projectTest{
	"only a page": {
		uploaded: files{"index.html": "", "app.js": ""},
		has:      []string{"static=.\n", "domain="}, lacks: []string{"command=", "prepare="},
	},
	"a page beside a server's code": {uploaded: files{"index.html": "", "serve.py": ""}, lacks: []string{"static="}},
	"Vite": {
		uploaded: nodeProject("tsc && vite build", "vite", "a", "index.html", "", "index.js", ""),
		local:    files{"dist/old.js": ""},
		has:      []string{"static=dist/\n", "fallback=index.html"}, says: "development server",
	},
	"Vite with a folder and a base": {
		uploaded: nodeProject("vite build", "serve www", "a", "index.html", "",
			"vite.config.js", "// outDir: 'old'\n{base: '/shop/', build: {outDir: './www'}}"),
		has: []string{"static=www/\n"}, says: "for the path /shop/",
	},
	"Vite with a computed folder": {
		uploaded: nodeProject("vite build", "", "a", "index.html", "", "vite.config.js", "{outDir: out }"),
		lacks:    []string{"static="}, says: "cannot tell which folder",
	},
	"Vite with a server": {
		uploaded: nodeProject("vite build", "nodemon api/main.js", "a", "index.html", "", "api/main.js", ""),
		has:      []string{"command=node api/main.js\n"},
	},
	"webpack": {uploaded: nodeProject("webpack", "webpack serve", "a"), has: []string{"exit 1"}, says: "cannot tell"},
	"Eleventy in a Procfile": {
		uploaded: nodeProject("eleventy --output=www", "eleventy --serve", "a", "Procfile", "web: npm start\nworker: ./a"),
		has:      []string{"static=www/\n", "[program:worker]"}, lacks: []string{"fallback", "npm start"},
	},
	"Angular": {
		uploaded: nodeProject("ng build", "ng serve", "a", "angular.json",
			`{"projects": {"a": {"architect": {"build": {"builder": "@angular/build:application"}}}}}`),
		has: []string{"static=dist/a/browser/\n"}, says: "Angular, which are untested",
	},
	"Next.js' export": {
		uploaded: nodeProject("next build", "next start", "next", "next.config.ts", "{output: 'export'}"),
		has:      []string{"static=out/\n"},
	},
	"Next.js with its own server": {
		uploaded: nodeProject("next build", "node server.js", "next"), has: []string{"command=npm start\n"},
	},
	"SvelteKit": {
		uploaded: nodeProject("vite build", "", "@sveltejs/kit", "svelte.config.js", "import a from '@sveltejs/adapter-node'"),
		has:      []string{"command=node build/index.js\n", "PROTOCOL_HEADER", "BODY_SIZE_LIMIT"},
	},
	"SvelteKit as a single page": {
		uploaded: nodeProject("vite build", "", "@sveltejs/kit", "svelte.config.js",
			"import a from '@sveltejs/adapter-static'\na({fallback: '200.html'})"),
		has: []string{"static=build/\n", "fallback=200.html"},
	},
	"SvelteKit without an adapter": {
		uploaded: nodeProject("vite build", "", "@sveltejs/kit"), has: []string{"exit 1"}, says: "adapter-auto",
	},
	"Yarn 4": {
		uploaded: nodeProject("", "", "a", "yarn.lock", "__metadata:", "server.js", "", "prisma/migrations/a", ""),
		has:      []string{"command=yarn node server.js\n", "yarn prisma migrate"}, lacks: []string{".bin"},
	},
	"Flask with a factory and Pipenv": {
		uploaded: files{
			"Pipfile": "", "Pipfile.lock": "", "Procfile": "web: flask run", "tests/app.py": "app = Flask(a)",
			"blog/__init__.py": "def create_app(config=None):\n  app = Flask(__name__, instance_relative_config=True)",
		},
		has:    []string{"pipenv install --deploy && .venv/bin/pip install gunicorn\n", "--threads 4 'blog:create_app()'"},
		shared: []string{"instance/"},
	},
	"FastAPI": {
		uploaded: files{"requirements.txt": "uvicorn", "src/api/main.py": "api: FastAPI = FastAPI()"},
		has:      []string{"PYTHONPATH=src .venv/bin/python -m uvicorn --host 127.0.0.1 --port $PORT api.main:api\n"},
		lacks:    []string{"install uvicorn"},
	},
	"FastAPI with a mounted app": {
		uploaded: files{"main.py": "app = FastAPI()\nsite = FastAPI()\nsite.mount('/api', app)"},
		has:      []string{" main:site\n"},
	},
	"FastAPI with a mounted module": {
		uploaded: files{"app.py": "api = FastAPI()", "server.py": "app = FastAPI()\napp.mount('/api', app=api)"},
		has:      []string{" server:app\n"},
	},
	"FastAPI with two separate apps": {
		uploaded: files{"main.py": "admin = FastAPI()\napp = FastAPI()"}, says: "serve main:app, and not main:admin",
	},
	"Channels and periodic tasks": {
		uploaded: files{
			"manage.py": managePy, "site1/wsgi.py": "", "site1/asgi.py": "from channels.routing import URLRouter",
			"site1/celery.py": "app.conf.beat_schedule = {}", "requirements.txt": "channels",
		},
		has:   []string{"pip install daphne", "site1.asgi:application", "site1.celery beat --schedule ", "exclusive=true"},
		lacks: []string{"gunicorn"},
	},
	"Django with an unused asgi.py, and schedules in its database": {
		uploaded: files{
			"manage.py": managePy, "site1/wsgi.py": "", "site1/asgi.py": "", "site1/celery.py": "",
			"site1/settings.py": "INSTALLED_APPS = ['django_celery_beat']",
		},
		has: []string{"site1.wsgi", "DatabaseScheduler"}, says: "django-celery-beat, which are untested",
	},
	"Heroku's build scripts": {
		uploaded: files{
			"server.js": "", "package.json": `{"scripts": {"build": "a", "heroku-prebuild": "b", "heroku-postbuild": "c"}}`,
		},
		has: []string{"heroku-prebuild && npm install", "npm run heroku-postbuild\n"}, lacks: []string{"run build"},
	},
	"two dotenv files": {
		local: files{".env": "A=1\nexport KEY=\"a\nsecret==\"\nB=2", ".env.production": "A=2"},
		says:  ".env.production lacks these variables of .env: KEY, B.",
	},
	"Procfile with only a task": {
		uploaded: files{"manage.py": managePy, "site1/wsgi.py": "", "Procfile": "fix: python manage.py migrate a"},
		has:      []string{"site1.wsgi", "prepare_once=python3 manage.py migrate --noinput", "replicas=0"},
		says:     "supervisorctl run shop -- sh -c 'python manage.py migrate a'",
	},
	"Procfile with a clock and two release steps": {
		uploaded: files{"Procfile": "postdeploy: ./b 2\nrelease: ./a 1\nclock: ./tick"},
		has:      []string{"prepare_once=sh -c './a 1' && sh -c './b 2'\n", "exclusive=true"}, lacks: []string{"replicas"},
	},
}
