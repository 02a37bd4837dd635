package appdir

import (
	"errors"
	"path"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
)

func TestStacksCauseNoRefusal(t *testing.T) {
	l := newLab(t)
	l.check(l.build(Switch{Dir: l.dir, To: 1}))
	for name := range strings.FieldsSeq(`
		shop/views.pyc .venv/bin/flask .mypy_cache/a staticfiles/admin/base.css locale/de/LC_MESSAGES/django.mo shop/debug.log
		node_modules/a/index.js package-lock.json .next/server/a.html .nuxt/a .output/server/index.mjs .svelte-kit/a
		.parcel-cache/a dist/bundle.js dist/api/users.js.map tsconfig.tsbuildinfo app.log.1
		log/production.log tmp/cache/a db/schema.rb public/assets/application-1f.css vendor/bundle/a
		storage/framework/views/a.php bootstrap/cache/config.php var/cache/prod/a admin/error_log
		_site/index.html .jekyll-cache/a resources/_gen/a .hugo_build.lock`) {
		l.check(l.write(path.Join(FolderOf(1), name), "x"))
	}
	l.check(l.write("releases/1/app.py", shippedFiles["app.py"]))
	l.check(l.write("releases/1/server", "\x7fELF"))
	l.check(l.dir.root.Chmod("releases/1/server", 0o755))
	l.wantFindings(l.running(), survey.Deploy)

	for _, name := range []string{"dist/uploads/a.png", "store/000003.log", "firmware"} {
		l.check(l.write(path.Join(FolderOf(1), name), "\x7fELF"))
	}
	l.wantFindings(l.running(), survey.Deploy, "1 file dist/uploads/", "1 file firmware", "1 file store/")
}

func TestLogsAndCachesBesideCodeCauseNoRefusal(t *testing.T) {
	l := newLab(t)
	l.pack(fileTree{"src/worker.py": "", "files/index.php": "", "uploads/resize.js": ""})
	l.check(l.build(Switch{Dir: l.dir, To: 1}))
	for name := range strings.FieldsSeq(`src/worker.log src/worker.log.1 src/routes.cache log.txt logs.txt cache.json
		api_cache.pickle http_cache.sqlite __cache__/a flask_cache/a`) {
		l.check(l.write(path.Join(FolderOf(1), name), "x"))
	}
	l.wantFindings(l.running(), survey.Deploy)

	for name := range strings.FieldsSeq(`src/000003.log store/wal.log appendonly.aof files/boot.log files/cache.json
		uploads/boot.log uploads/error.log media/2/app.log workout_log.txt geocache.json src/cache.py`) {
		l.check(l.write(path.Join(FolderOf(1), name), "x"))
		if len(l.refusals(l.running(), survey.Deploy)) == 0 {
			t.Errorf("%s causes no refusal", name)
		}
		l.check(l.dir.root.Remove(path.Join(FolderOf(1), name)))
	}
	l.check(l.write("releases/1/src/records.log", "\x00\x01"))
	l.dir.App.Disposable = []string{"!log.txt"}
	l.wantFindings(l.running(), survey.Deploy, "1 file log.txt", "1 file src/records.log")
}

func TestFileThatIsBeingRenamedCausesNoRefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		l.check(l.build(Switch{Dir: l.dir, To: 1}))
		l.clock = time.Now()
		l.check(errors.Join(l.write("releases/1/a.new", "x"), l.write("releases/1/b", "x")))
		time.AfterFunc(transientTime/2, func() { l.check(l.dir.root.Remove("releases/1/a.new")) })
		l.wantFindings(l.running(), survey.Deploy, "1 file b")
	})
}
