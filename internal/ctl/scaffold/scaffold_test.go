package scaffold

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/ctl/gitrepo"
	"github.com/supvisors/supvisors/internal/lib/gitignore"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// files maps paths to their contents.
type files map[string]string

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func writeProject(t *testing.T, name string, content files) string {
	t.Helper()
	folder := filepath.Join(t.TempDir(), name)
	must(t, os.Mkdir(folder, 0o755))
	for name, text := range content {
		path := filepath.Join(folder, name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o755))
		must(t, os.WriteFile(path, []byte(text), 0o644))
	}
	return folder
}

// createAndLoad writes the app file, which must load without a warning.
func createAndLoad(t *testing.T, folder string) (Report, config.Variant) {
	t.Helper()
	report, err := Create(t.Context(), Options{Folder: folder, Domains: []domain.Entry{{Name: "shop.example.com"}}})
	must(t, err)
	variants, err := config.LoadFolder(folder)
	must(t, err)
	v := variants[0]
	if all := slices.Concat(v.Problems, v.Warnings, config.FindDoubtfulExcludes(v.Document, report.App)); len(all) > 0 {
		t.Fatalf("the file has problems: %v", all)
	}
	return report, v
}

// listUploads returns the files that a deploy sends.
func listUploads(t *testing.T, folder string, app *config.App) (names []string) {
	t.Helper()
	patterns, err := gitignore.Parse(app.Exclude)
	must(t, err)
	filter := gitignore.NewFilter(folder, patterns, gitrepo.ListFiles(t.Context(), folder).Tree)
	_, err = archive.ScanFolder(t.Context(), folder, func(name string, isDir bool) bool {
		isExcluded := filter.IsExcluded(name, isDir)
		if !isExcluded {
			names = append(names, name)
		}
		return isExcluded
	})
	must(t, err)
	return names
}

const managePy = `os.environ.setdefault("DJANGO_SETTINGS_MODULE", "site1.settings")`

type projectTest struct {
	// A deploy must send all of uploaded, and none of local.
	uploaded, local files
	// has and lacks hold parts of the app file, and says holds a part of the report.
	has, lacks []string
	says       string
	shared     []string
}

func (test projectTest) allFiles() files {
	all := files{}
	maps.Copy(all, test.uploaded)
	maps.Copy(all, test.local)
	return all
}

var projects = map[string]projectTest{
	"unknown": {local: files{".env": ""}, has: []string{"exit 1", "shell=true", "gitignore=true"}, says: "skeleton"},
	"only line": {
		uploaded: files{"Procfile": "bot: python3 bot.py"},
		has:      []string{"[program:bot]", `PYTHONUNBUFFERED="1"`}, lacks: []string{"replicas=0", "[program:web]"},
	},
	"only line, with Composer and a release step": {
		uploaded: files{"Procfile": "release: ./migrate\nbot: php bot.php", "composer.json": "{}"},
		lacks:    []string{"replicas=0", "[program:web]", "PYTHON"},
	},
	"only line, with Node": {
		uploaded: files{"Procfile": "bot: node bot.js", "package.json": "{}"},
		lacks:    []string{"replicas=0", "[program:web]"},
	},
	"only a release step":       {uploaded: files{"Procfile": "release: ./migrate"}, says: "skeleton"},
	"two unknown lines":         {uploaded: files{"Procfile": "bot: ./bot\nseed: ./seed"}, says: "skeleton"},
	"Python without a Procfile": {uploaded: files{"manage.py": managePy}, has: []string{`PYTHONUNBUFFERED="1"`}},
	"Procfile from Windows": {
		uploaded: files{"Procfile": "\ufeff# note\r\nweb: old\r\nrelease: ./migrate\r\n\r\nweb:serve ${PORT:-5000}\r\n" +
			"mail.out: send $PORT\r\nconsole: irb\r\n"},
		has: []string{
			"prepare_once=./migrate\n", "command=serve ${PORT:-5000}\n", "domain=shop.example.com\n",
			"[program:mail-out]\ncommand=send $PORT\n# Set this to 1 if the program must always run.\nreplicas=0\nport=auto",
		},
		lacks: []string{"program:release", "=old"},
	},
	"static site with an empty data folder": {
		uploaded: files{"hugo.toml": "", "layouts/index.html": "", "data/.gitkeep": ""},
		has:      []string{"static="},
		lacks:    []string{"sticky"},
	},
	"Procfile without web": {
		uploaded: files{"Procfile": "worker: ./work"},
		lacks:    []string{"domain", "port="},
		says:     "--domain had no effect",
	},
	"Procfile with build results": {
		uploaded: files{
			"Procfile":   "web: ./build/web --config keys.yml\nworker: java -jar target/*.jar\nclock: cd tools && ./tick",
			".gitignore": "build/\ntarget/\nkeys.yml\ntick", "build/web": "", "build/page": "", "target/a.jar": "",
			"tools/tick": "",
		},
		local: files{"build/.env": "", "keys.yml": "", "target/cache": ""},
		says:  "add !/keys.yml",
	},
	"Procfile with two languages": {
		uploaded: files{"Procfile": "web: gunicorn app:app", "requirements.txt": "", "package.json": "{}"},
		has:      []string{"pip install -r requirements.txt", `.venv/bin:$PATH"; gunicorn app:app`},
		lacks:    []string{"system-site-packages"},
	},
	"databases": {
		uploaded: files{"db/schema.sql": "", "data/words.txt": "", "config.sqlite.js": ""},
		local: files{
			"db/100% a.db": "", "db/100% a.db-wal": "", "data/my store": sqliteMagic, "data/my store-wal": "",
			"storage/dev.sqlite": "", "tests/a.db": "", ".env.production": "DB=sqlite:///live.db",
		},
		shared: []string{"storage/", "live.db"},
	},
	"Django": {
		uploaded: files{
			"manage.py": managePy, "a/wsgi.py": "", "site1/wsgi.py": "", "requirements.txt": "Django",
			"site1/settings.py": "NAME = BASE_DIR / 'db.sqlite3'\nSTATIC_ROOT = 's'\nMEDIA_ROOT = BASE_DIR / 'media'\n" +
				"LOGGER = 'django.db'",
		},
		local:  files{"py/pyvenv.cfg": "", "py/lib/a.db": ""},
		has:    []string{"site1.wsgi", "pip install gunicorn", "collectstatic", "manage.py migrate"},
		says:   "ALLOWED_HOSTS",
		shared: []string{"media/", "db.sqlite3"},
	},
	"Django with uv": {
		uploaded: files{
			"manage.py": managePy, "site1/wsgi.py": "", "site1/celery.py": "", "uv.lock": "",
			"pyproject.toml": `dependencies = ["gunicorn"]`,
		},
		has:   []string{"uv sync", "--app site1.celery"},
		lacks: []string{"collectstatic", "install gunicorn"},
	},
	"Next": {
		uploaded: files{
			"package.json":   `{"scripts": {"build": "next build", "start": "next start"}, "dependencies": {"next": "15"}}`,
			"pnpm-lock.yaml": "",
		},
		local: files{"node_modules/a/a.db": "", ".next/a": "", ".env.local": ""},
		has:   []string{"&& pnpm run build", "command=node_modules/.bin/next start --hostname localhost --port $PORT"},
	},
	"Node without a build script": {
		uploaded: files{
			"package.json": `{"scripts": {"start": "node dist/main"}}`, ".gitignore": "dist\npackage-lock.json",
			"dist/main.js": "",
		},
		local: files{"package-lock.json": ""},
		has:   []string{"prepare=npm install"},
	},
	"Node with built assets": {
		uploaded: files{
			"package.json": "{}", "server.js": "serve('./client/dist')", ".gitignore": "dist/\nbuild/",
			"client/dist/app.js": "", "Procfile": "web: node server.js --port 3000",
		},
		local: files{"build/report": ""},
		says:  "fixed port",
	},
	"Go with cgo": {
		uploaded: files{"go.mod": "module feed\nrequire github.com/mattn/go-sqlite3 v1.14.7"},
		says:     "CGO_ENABLED=1",
	},
	"Sinatra without config.ru": {
		uploaded: files{"Gemfile": "gem 'sinatra'", "Procfile": "web: bundle exec ruby app.rb"},
		has:      []string{`APP_ENV="production"`, `RACK_ENV="production"`},
		lacks:    []string{"NODE_ENV"},
		says:     "400 or 500, set ready_check=http://127.0.0.1:%(port)d/",
	},
	"Ruby and Node without manifests": {
		uploaded: files{"Procfile": "web: ruby app.rb\nrender: node render.js"},
		has:      []string{`APP_ENV="production"`, `NODE_ENV="production"`},
	},
	"Gin with a database": {
		uploaded: files{"go.mod": "module feed\nrequire github.com/gin-gonic/gin v1.10.0"},
		local:    files{"feed.db": ""},
		has:      []string{`GIN_MODE="release"`},
		says:     "runs on one host",
	},
	"Rails": {
		uploaded: files{
			"config.ru": "", "Gemfile": "gem 'rails'\ngem 'puma'\ngem 'propshaft'\n# gem 'sidekiq'", "app/assets/a": "",
			"config/database.yml": "production:\n  database: db/production.sqlite3\n", "package.json": "{}",
		},
		local:  files{"config/master.key": "", "storage/development.sqlite3": "", "log/development.log": ""},
		has:    []string{"bundle exec puma", "db:prepare", "assets:precompile", `RAILS_ENV="production"`},
		lacks:  []string{"sidekiq", "npm"},
		says:   "RAILS_MASTER_KEY",
		shared: []string{"storage/", "db/production.sqlite3"},
	},
	"Laravel for Heroku": {
		uploaded: files{
			"composer.json": `{"require": {"laravel/framework": "11"}}`, "artisan": "", "public/index.php": "",
			"Procfile": "web: vendor/bin/heroku-php-apache2 public/", "package.json": `{"scripts": {"build": "vite"}}`,
		},
		local:  files{"vendor/a.php": "", "bootstrap/cache/config.php": "", "database/database.sqlite": ""},
		has:    []string{"composer install", "npm run build", "serve.sh public", "artisan migrate"},
		shared: []string{"storage/", "database/database.sqlite"},
	},
	"PHP that would publish its database": {
		uploaded: files{"index.php": "new PDO('sqlite:notes.db')"},
		lacks:    []string{"php -S"},
	},
	"Flask with an ignored instance folder": {
		uploaded: files{"app.py": "join(app.instance_path, 'flaskr.sqlite')", ".gitignore": "instance/\ndb.sqlite3\n"},
		says:     "outlive deploys",
		shared:   []string{"instance/"},
	},
	"PHP with an empty data folder": {
		uploaded: files{"index.php": "DATA_DIR.'db.sqlite'", "data/.htaccess": "", "data/web.config": ""},
		shared:   []string{"data/"},
	},
	"Rails with a database for each environment": {
		uploaded: files{"config/database.yml": "test:\n  database: db/test.db\n\nproduction:\n  database: db/live.db\n"},
		shared:   []string{"db/live.db"},
	},
	"Prisma": {
		uploaded: files{prismaSchema: "datasource db {\n  url = \"file:./dev.db\"\n}"},
		shared:   []string{"prisma/dev.db"},
	},
	"Go": {
		uploaded: files{
			"go.mod": "module example.com/feed/v2", "cmd/admin/a.go": "package main", "cmd/feed/a.go": "package main",
			".gitignore": "bin/\n/data/", "bin/feed": elfMagic,
		},
		local:  files{"bin/admin": elfMagic},
		has:    []string{"command=./bin/feed\n"},
		says:   "go build -o bin/feed ./cmd/feed",
		shared: []string{"data/"},
	},
	"Go for Heroku": {
		uploaded: files{"go.mod": "module feed", "Procfile": "web: feed -v", ".gitignore": "/feed"},
		has:      []string{"command=./feed -v\n", "!/feed,"},
	},
}

func TestProjects(t *testing.T) { checkProjects(t, projects) }

func checkProjects(t *testing.T, projects map[string]projectTest) {
	for name, test := range projects {
		t.Run(name, func(t *testing.T) {
			all := test.allFiles()
			folder := writeProject(t, "shop", all)
			report, v := createAndLoad(t, folder)
			text, err := os.ReadFile(report.Path)
			must(t, err)
			for _, part := range slices.Concat(test.has, test.lacks) {
				if got := strings.Contains(string(text), part); got != slices.Contains(test.has, part) {
					t.Errorf("the file contains %q: %v\n%s", part, got, text)
				}
			}
			if said := strings.Join(slices.Concat(report.Assumptions, report.Tasks), "\n"); !strings.Contains(said, test.says) {
				t.Errorf("the report lacks %q:\n%s", test.says, said)
			}
			if !slices.Equal(v.App.Shared, test.shared) {
				t.Errorf("shared = %q, want %q", v.App.Shared, test.shared)
			}
			uploads := listUploads(t, folder, v.App)
			for file := range all {
				if _, want := test.uploaded[file]; slices.Contains(uploads, file) != want {
					t.Errorf("%s is uploaded: %v, want %v\n%s", file, !want, want, text)
				}
			}
		})
	}
}

func TestLocalDataIsProtected(t *testing.T) {
	for name, test := range map[string]struct {
		project    files
		sharesData bool
	}{
		"Procfile":    {project: files{"Procfile": "web: ./serve\nworker: ./work"}},
		"skeleton":    {project: files{}},
		"Node":        {project: files{"package.json": "{}", "server.js": ""}},
		"Go":          {project: files{"go.mod": "module shop", "main.go": "package main"}},
		"Rack":        {project: files{"config.ru": ""}},
		"Rails":       {project: files{"config.ru": "", "bin/rails": ""}, sharesData: true},
		"Django":      {project: files{"manage.py": managePy, "Procfile": "web: gunicorn site1.wsgi"}, sharesData: true},
		"Flask":       {project: files{"app.py": "app = Flask(__name__)"}},
		"FastAPI":     {project: files{"app.py": "app = FastAPI()"}},
		"PHP":         {project: files{"index.php": ""}, sharesData: true},
		"static site": {project: files{"index.html": ""}},
		"only worker": {project: files{"Procfile": "worker: ./work"}},

		"Flask with an ORM": {
			project:    files{"app.py": "app = Flask(__name__)", "requirements.txt": "Flask\nFlask-SQLAlchemy==3.1"},
			sharesData: true,
		},
		"Flask with a comment": {
			project: files{"app.py": "app = Flask(__name__)", "requirements.txt": "Flask # without psycopg2"},
		},
		"FastAPI with a driver": {
			project:    files{"app.py": "app = FastAPI()", "pyproject.toml": `dependencies = ["fastapi", "psycopg[binary]"]`},
			sharesData: true,
		},
		"Node with a driver": {project: files{"package.json": `{"dependencies": {"pg": "8"}}`, "server.js": ""}, sharesData: true},
		"Rack with an ORM":   {project: files{"config.ru": "", "Gemfile": "gem 'sequel'"}, sharesData: true},
		"Go with a driver": {
			project:    files{"go.mod": "module shop\nrequire github.com/jackc/pgx/v5 v5.7.0\n", "main.go": "package main"},
			sharesData: true,
		},
	} {
		for _, hasData := range []bool{false, true} {
			if hasData {
				test.project["notes.db"] = ""
			}
			report, _ := createAndLoad(t, writeProject(t, "shop", test.project))
			text, err := os.ReadFile(report.Path)
			must(t, err)
			doc, err := ini.Parse("", string(text))
			must(t, err)
			expect := func(section, option, want string) {
				if got, _ := doc.Lookup(section, option); got.Text != want {
					t.Errorf("%s: %s of [%s] is %q, want %q\n%s", name, option, section, got.Text, want, text)
				}
			}
			limit := ""
			if test.sharesData {
				limit = "8"
			}
			expect("program:web", "max_per_node", limit)
			expect("program:worker", "max_per_node", "")
			expect("app:shop", "written_files", "refuse")
			if hasData {
				expect("app:shop", "sticky", "true")
			}
		}
	}
}

func TestCommandsKeepTheirMeaning(t *testing.T) {
	run := func(line string) string {
		out, err := exec.Command("/bin/sh", "-c", line).CombinedOutput()
		if err != nil {
			t.Errorf("%s: %v: %s", line, err, out)
		}
		return string(out)
	}
	for _, line := range []string{
		`echo 100% '%(h)s' %%`, `echo a ; echo b  # it's a comment`, `echo "a ; b" 'c  #d' # "e"`, `echo a\ #b\ ; echo c`,
		`echo "$(echo a ; echo " #b")"`, `echo ${UNSET:-a #b}`, "echo a\u00a0#b", `case a in a) echo b ;; esac`,
	} {
		_, v := createAndLoad(t, writeProject(t, "shop", files{"Procfile": "web: " + line + "\nrelease: " + line}))
		if got, want := run(v.App.PrepareOnce), run(line); got != want {
			t.Errorf("%s prints %q, but %s prints %q", line, want, v.App.PrepareOnce, got)
		}
	}
}

func FuzzEscapeCommand(f *testing.F) {
	f.Add(`a ; "b #c" 5% # d`)
	f.Fuzz(func(t *testing.T, line string) {
		if strings.ContainsAny(line, "\x00\r\n") || !utf8.ValidString(line) {
			return
		}
		want := escapeCommand("a"+line) + "z"
		doc, err := ini.Parse("", "[s]\nkey="+want)
		must(t, err)
		if got, _ := doc.Lookup("s", "key"); got.Text != want {
			t.Errorf("the parser reads %q as %q", want, got.Text)
		}
	})
}

func TestAppIsNamedAfterFolder(t *testing.T) {
	long := strings.Repeat("a", 64)
	for folder, want := range map[string]string{
		"My_shop": "My_shop", "-shop.example.com (2)": "shop-example-com-2", "店": "app", long + "b": long,
	} {
		t.Chdir(writeProject(t, folder, nil))
		if _, v := createAndLoad(t, "."); v.App.Name != want {
			t.Errorf("the app in %q is named %q, want %q", folder, v.App.Name, want)
		}
	}
}

func TestBadProjectGetsNoFile(t *testing.T) {
	for want, content := range map[string]files{
		"Procfile:2: the line is not NAME": {"Procfile": "web: a\ngunicorn app:app"},
		"Procfile:1: the line is not UTF":  {"Procfile": "w\x00"},
		"both become the program a-b":      {"Procfile": "a.b: x\na-b: y"},
		"package.json: ":                   {"package.json": "{"},
	} {
		folder := writeProject(t, "shop", content)
		if _, err := Create(t.Context(), Options{Folder: folder}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got the error %v, want %q", err, want)
		}
		if _, err := os.Lstat(filepath.Join(folder, config.AppFile)); err == nil {
			t.Errorf("a file was written despite %q", want)
		}
	}
}

func TestDanglingLinkIsNotFollowed(t *testing.T) {
	folder := t.TempDir()
	must(t, os.Symlink("target", filepath.Join(folder, config.AppFile)))
	if _, err := Create(t.Context(), Options{Folder: folder}); err == nil {
		t.Error("Create succeeded")
	}
	if _, err := os.Stat(filepath.Join(folder, "target")); err == nil {
		t.Error("Create wrote through the link")
	}
}

func TestOnlyOneWriterSucceeds(t *testing.T) {
	path := filepath.Join(t.TempDir(), config.AppFile)
	var writers sync.WaitGroup
	var successes atomic.Int32
	for range 8 {
		writers.Go(func() {
			if writeNewFile(path, nil) == nil {
				successes.Add(1)
			}
		})
	}
	writers.Wait()
	if got := successes.Load(); got != 1 {
		t.Errorf("%d writers succeeded, want 1", got)
	}
}
