package scaffold

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

var updatePHPExample = flag.Bool("update-php", false, "copy the files for php-fpm and Apache to examples/apps/php")

func readText(t *testing.T, elements ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(elements...))
	must(t, err)
	return string(text)
}

func TestPHPExampleHasTheServerFiles(t *testing.T) {
	const example = "../../../examples/apps/php"
	if *updatePHPExample {
		must(t, os.RemoveAll(filepath.Join(example, phpServerFolder)))
		must(t, writePHPServer(&project{folder: example, files: os.DirFS(example)}))
	}
	names, texts := readPHPServerFiles()
	for i, name := range names {
		if readText(t, example, name) != texts[i] {
			t.Errorf("the example's %s is outdated: run this test with -update-php", name)
		}
	}
}

func TestPHPServerReplacesOthersInProcfile(t *testing.T) {
	const serve = "bash supvisors-php/serve.sh "
	for line, want := range map[string]string{
		"vendor/bin/heroku-php-apache2 web/":                       "exec " + serve + "web",
		"heroku-php-apache2":                                       "exec " + serve + ".",
		`heroku-php-nginx -C site.conf -l log "./web"`:             "exec " + serve + "web",
		"$(composer config bin-dir)/heroku-php-nginx public":       "exec " + serve + "public",
		"php warm.php && exec vendor/bin/heroku-php-nginx public/": "php warm.php && exec " + serve + "public",
		"env A=1 heroku-php-nginx web":                             "env A=1 " + serve + "web",
		"php -d memory_limit=1G -S 0.0.0.0:$PORT -t web":           "exec " + serve + "web",
		"php artisan serve --host=0.0.0.0 --port=$PORT":            "exec " + serve + "public",
		"php artisan octane:start --port=$PORT":                    "php artisan octane:start --port=$PORT",
		"heroku-php-nginx absent/":                                 skeletonCommand,
	} {
		content := files{"Procfile": "web: " + line, "index.php": "", "public/index.php": "", "web/app.php": ""}
		if strings.Contains(line, "artisan") {
			content["artisan"] = ""
		}
		folder := writeProject(t, "shop", content)
		report, _ := createAndLoad(t, folder)
		if text := readText(t, report.Path); !strings.Contains(text, "command="+want+"\n") {
			t.Errorf("%s does not become %s:\n%s", line, want, text)
		}
		if _, err := os.Stat(filepath.Join(folder, phpServerFolder)); (err == nil) != strings.Contains(want, serve) {
			t.Errorf("%s: the server's folder exists: %v", line, err == nil)
		}
	}
}

func TestPHPServerFilesAreUploadedDespiteGitignore(t *testing.T) {
	names, _ := readPHPServerFiles()
	for _, pattern := range []string{"", "*.conf\n*.sh", "supvisors*/", "/*\n!/index.php"} {
		folder := writeProject(t, "shop", files{"index.php": "", ".gitignore": pattern})
		report, v := createAndLoad(t, folder)
		uploads := listUploads(t, folder, v.App)
		for _, name := range names {
			if !slices.Contains(uploads, name) {
				t.Errorf("with %q in .gitignore, %s is not uploaded", pattern, name)
			}
		}
		if says := strings.Contains(strings.Join(report.Tasks, "\n"), "git add -f"); says != (pattern != "") {
			t.Errorf("with %q in .gitignore, the tasks are %q", pattern, report.Tasks)
		}
	}
}

func TestSecondInitKeepsEditedPHPServerFiles(t *testing.T) {
	const edited, removed = phpServerFolder + "/httpd.conf", phpServerFolder + "/serve.sh"
	folder := writeProject(t, "shop", files{"public/index.php": "", "data/.keep": ""})
	first, _ := createAndLoad(t, folder)
	must(t, os.WriteFile(filepath.Join(folder, edited), []byte("mine"), 0o644))
	must(t, os.Remove(filepath.Join(folder, removed)))
	must(t, os.Remove(first.Path))

	second, _ := createAndLoad(t, folder)
	if readText(t, folder, edited) != "mine" || readText(t, folder, removed) == "" {
		t.Error("init has overwritten a file, or has not completed the folder")
	}
	if len(second.Tasks) != 1 || !strings.Contains(second.Tasks[0], edited) {
		t.Errorf("the tasks are %q, want one that names %s", second.Tasks, edited)
	}
}

func TestPHPServerIsNotWrittenThroughLink(t *testing.T) {
	folder, elsewhere := writeProject(t, "shop", files{"index.php": ""}), t.TempDir()
	must(t, os.Symlink(elsewhere, filepath.Join(folder, phpServerFolder)))
	if _, err := Create(t.Context(), Options{Folder: folder}); err == nil {
		t.Error("Create succeeded")
	}
	for _, name := range []string{filepath.Join(elsewhere, "serve.sh"), filepath.Join(folder, config.AppFile)} {
		if _, err := os.Stat(name); err == nil {
			t.Errorf("Create wrote %s", name)
		}
	}
}

func TestPHPProjectsAreDescribed(t *testing.T) {
	const composer = `{"require": {"a/b": "1"}}`
	const moved = `{"require": {"a/b": "1"}, "config": {"vendor-dir": "lib/vendor/"}}`
	for want, content := range map[string]files{
		"Symfony are untested":             {"composer.json": composer, "symfony.lock": ""},
		"the hosts do not run Composer":    {"composer.json": composer, "vendor/autoload.php": ""},
		"Git does not ignore lib/vendor/,": {"composer.json": moved, "lib/vendor/autoload.php": ""},
		"to a .user.ini":                   {"index.php": "", ".htaccess": "php_value memory_limit 1G"},
		"Move the settings of site.conf":   {"index.php": "", "Procfile": "web: heroku-php-nginx -C site.conf"},
		"secret set shop APP_KEY":          {"index.php": "", "artisan": "", ".env": "APP_KEY=\nA=1"},
		"Do not import APP_DEBUG=true":     {"index.php": "", "artisan": "", ".env": "APP_DEBUG=true"},
		"touch database/database.sqlite &": {"index.php": "", "artisan": "", "database/.gitignore": ""},
	} {
		report, _ := createAndLoad(t, writeProject(t, "shop", content))
		if said := strings.Join(slices.Concat(report.Assumptions, report.Tasks), "\n"); !strings.Contains(said, want) {
			t.Errorf("the report lacks %q:\n%s", want, said)
		}
	}
}
