package importer

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// maxFileSize keeps a log or an archive in a folder out of the memory.
const maxFileSize = 16 << 20

var errUnrecognised = errors.New("not recognised. supvisors import --help lists the formats")

// source is a text file, in UTF-8 and without line ends.
type source struct {
	path  string // as the user wrote it
	lines []string
}

func (f source) text() string   { return strings.Join(f.lines, "\n") + "\n" }
func (f source) folder() string { return filepath.Dir(absolute(f.path)) }

// statements returns the lines that are neither empty nor comments, as settings without a name.
func (f source) statements() (all settings) {
	for i, line := range f.lines {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			all = append(all, &setting{file: f.path, line: i + 1, value: line})
		}
	}
	return all
}

// readSource returns the lines even if their encoding is an error, so that the caller can recognise the format.
func readSource(path string) (source, error) {
	file, err := os.Open(path)
	if err != nil {
		return source{path: path}, readError(path, err)
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, maxFileSize+1))
	if err != nil {
		return source{path: path}, readError(path, err)
	}
	return decode(path, data)
}

func readError(path string, err error) error {
	return fmt.Errorf("%s: cannot read it: %w", path, cmp.Or(errors.Unwrap(err), err))
}

// decode accepts UTF-8 and UTF-16. It accepts a code page only in comments, because a wrong guess changes a command.
func decode(path string, data []byte) (f source, err error) {
	f.path = path
	if len(data) > maxFileSize {
		return f, fmt.Errorf("%s: it has more than %d MB. Check the path", path, maxFileSize>>20)
	}
	text := string(data)
	if zero := strings.IndexByte(text, 0); zero >= 0 && zero < 4 { // UTF-16, with or without a byte-order mark
		order := unicode.Endianness(zero%2 == 1)
		text, _ = unicode.UTF16(order, unicode.UseBOM).NewDecoder().String(text) // it marks damage as U+FFFD
		text = strings.ReplaceAll(text, "\ufffd", "\xff")
	}
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
	for line := range strings.Lines(text) {
		line = strings.TrimPrefix(strings.TrimSuffix(line, "\n"), "\ufeff")
		f.lines = append(f.lines, line)
		comment := strings.IndexAny(strings.TrimSpace(line), "#;") == 0
		if err == nil && (!comment && !utf8.ValidString(line) || strings.Contains(line, "\x00")) {
			err = fmt.Errorf("%s:%d: the line is not in UTF-8. Save the file as UTF-8, for example with iconv", path,
				len(f.lines))
		}
	}
	return f, err
}

// addPath translates a path of the command line.
func (t *translation) addPath(path string) error {
	var err error
	switch info, _ := os.Stat(path); {
	case info != nil && info.IsDir():
		err = t.addFolder(path)
	case filepath.Base(path) == "run" && info != nil:
		err = t.addServiceFolder(filepath.Dir(path))
	case among(filepath.Ext(path), ".js .cjs .mjs") && info != nil:
		err = errJavaScript(path)
	default:
		err = t.addFile(path, true)
	}
	if err == errUnrecognised {
		return fmt.Errorf("%s:1: %w", path, err)
	}
	return err
}

// addFolder translates the recognised files and the service folders in a folder. It goes no deeper.
func (t *translation) addFolder(folder string) error {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return readError(folder, err)
	}
	var found []error
	for _, entry := range entries {
		path := filepath.Join(folder, entry.Name())
		switch {
		case among(entry.Name(), ".* log") || isBackup(entry.Name()):
		case isFile(filepath.Join(path, "run")):
			found = append(found, t.addServiceFolder(path))
		case isFile(path) && entry.Name() == "run":
			found = append(found, t.addServiceFolder(folder))
		case isFile(path):
			if err := t.addFile(path, false); err != errUnrecognised {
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
	return strings.HasSuffix(name, "~") || among(filepath.Ext(name), ".bak .orig .old .disabled .dpkg-* .rpm*")
}

// addFile recognises a file by its name, then by its content. Many texts have lines "name: text", so these make a
// Procfile only if the user has named the file.
func (t *translation) addFile(path string, named bool) error {
	if unit := unitOf(path); unit != "" {
		_, err := t.loadUnit(unit)
		return err
	}
	f, err := readSource(path)
	var add func(source) error
	switch name := filepath.Base(path); {
	case among(name, "Procfile Procfile.*"):
		add = t.addProcfile
	case among(name, "process-compose.y*"):
		add = t.addCompose
	case among(name, "ecosystem.config.json ecosystem.json dump.pm2"):
		add = t.addPM2
	case name == "crontab" || filepath.Base(f.folder()) == "cron.d":
		add = t.addCrontab
	case !named && among(name, "ecosystem.config.js ecosystem.config.cjs ecosystem.config.mjs"):
		t.noteJavaScript(path)
		return nil
	case !named && among(filepath.Ext(name), ".md .rst .sh"):
		return errUnrecognised
	case isSupervisorConf(f):
		add = t.addSupervisorConf
	case isCompose(f):
		add = t.addCompose
	case isPM2(f):
		add = t.addPM2
	case isCrontab(f):
		add = t.addCrontab
	case named && isProcfile(f):
		add = t.addProcfile
	case err == nil || !named && !errors.Is(err, fs.ErrPermission):
		return errUnrecognised
	}
	if err != nil || !t.firstVisit(path) {
		return err
	}
	return add(f)
}

func (t *translation) firstVisit(path string) bool {
	first := !t.seen[absolute(path)]
	t.seen[absolute(path)] = true
	return first
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}

// within resolves a path that can be relative to a folder.
func within(folder, path string) string {
	if path = ini.ExpandUser(path); filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(folder, path)
}
