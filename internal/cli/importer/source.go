package importer

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/compose"
	"github.com/supvisors/supvisors/internal/cli/importer/crontab"
	"github.com/supvisors/supvisors/internal/cli/importer/draft"
	"github.com/supvisors/supvisors/internal/cli/importer/plugins"
	"github.com/supvisors/supvisors/internal/cli/importer/pm2"
	"github.com/supvisors/supvisors/internal/cli/importer/procfile"
	"github.com/supvisors/supvisors/internal/cli/importer/runit"
	"github.com/supvisors/supvisors/internal/cli/importer/systemd"
)

var errUnrecognised = errors.New("the format is not recognised. supvisors import --help lists the formats")

// reader detects the format of each file, and passes the file to the package for that format.
type reader struct {
	t     *draft.Translation
	units *systemd.Units
}

// addPath translates a file or folder that was named on the command line.
func (r reader) addPath(path string) error {
	var err error
	switch info, _ := os.Stat(path); {
	case info != nil && info.IsDir():
		err = r.addFolder(path)
	case filepath.Base(path) == "run" && info != nil:
		err = runit.Translate(r.t, filepath.Dir(path))
	case draft.Among(filepath.Ext(path), ".js .cjs .mjs") && info != nil:
		err = pm2.JavaScriptError(path)
	default:
		err = r.addFile(path, true)
	}
	if err == errUnrecognised {
		return fmt.Errorf("%s:1: %w", path, err)
	}
	return err
}

// addFolder translates the recognised files and the runit or s6 service folders in a folder. It does not
// recurse.
func (r reader) addFolder(folder string) error {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return draft.ReadError(folder, err)
	}
	var found []error
	for _, entry := range entries {
		path := filepath.Join(folder, entry.Name())
		switch {
		case draft.Among(entry.Name(), ".* log") || isBackup(entry.Name()):
		case draft.IsFile(filepath.Join(path, "run")):
			found = append(found, runit.Translate(r.t, path))
		case draft.IsFile(path) && entry.Name() == "run":
			found = append(found, runit.Translate(r.t, folder))
		case draft.IsFile(path):
			if err := r.addFile(path, false); err != errUnrecognised {
				found = append(found, err)
			}
		}
	}
	if found == nil {
		return fmt.Errorf("%s: no file in this folder is recognised. supvisors import --help lists the formats", folder)
	}
	return errors.Join(found...)
}

func isBackup(name string) bool {
	return strings.HasSuffix(name, "~") || draft.Among(filepath.Ext(name), ".bak .orig .old .disabled .dpkg-* .rpm*")
}

// addFile detects a file's format by its name, and then by its content. Many files have lines like "name:
// text", so such content counts as a Procfile only if the user named the file on the command line.
func (r reader) addFile(path string, named bool) error {
	if unit := systemd.UnitOf(path); unit != "" {
		return r.units.Add(unit)
	}
	f, err := draft.ReadSource(path)
	var add func(*draft.Translation, draft.Source) error
	switch name := filepath.Base(path); {
	case draft.Among(name, "Procfile Procfile.*"):
		add = procfile.Translate
	case draft.Among(name, "process-compose.y*"):
		add = compose.Translate
	case draft.Among(name, "ecosystem.config.json ecosystem.json dump.pm2"):
		add = pm2.Translate
	case name == "crontab" || filepath.Base(f.Folder()) == "cron.d":
		add = crontab.Translate
	case !named && draft.Among(name, "ecosystem.config.js ecosystem.config.cjs ecosystem.config.mjs"):
		pm2.NoteJavaScript(r.t, path)
		return nil
	case !named && draft.Among(filepath.Ext(name), ".md .rst .sh"):
		return errUnrecognised
	case plugins.Matches(f):
		add = plugins.Translate
	case compose.Matches(f):
		add = compose.Translate
	case pm2.Matches(f):
		add = pm2.Translate
	case crontab.Matches(f):
		add = crontab.Translate
	case named && procfile.Matches(f):
		add = procfile.Translate
	case err == nil || !named && !errors.Is(err, fs.ErrPermission):
		return errUnrecognised
	}
	if err != nil || !r.t.FirstVisit(path) {
		return err
	}
	return add(r.t, f)
}
