package join

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/lib/textfile"
)

// includedName is the name, without its extension, of the file that is written into an included folder.
const includedName = "supvisors-cluster"

// edit is a pending change that appends settings to a configuration file, which may be new.
type edit struct {
	path     string
	settings []setting
	text     []byte // new content of the entire file
}

// newEdit returns the change that adds the settings.
func newEdit(cfg *config.Config, settings []setting) (*edit, error) {
	e := &edit{path: chooseFile(cfg), settings: settings}
	data, err := os.ReadFile(e.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	// The new lines are in UTF-8, so the rest must be too. Loading the configuration has checked the file.
	text, _ := textfile.Decode(e.path, string(data))
	e.text = []byte(appendLines(text, e.lines()))
	return e, nil
}

// chooseFile returns a file in the first existing folder that [include] reads with a wildcard, or else the main file.
func chooseFile(cfg *config.Config) string {
	for _, pattern := range cfg.IncludePatterns() {
		dir, names := filepath.Split(pattern)
		if info, err := os.Stat(dir); err != nil || !info.IsDir() {
			continue
		}
		for _, name := range []string{includedName + ".conf", includedName + ".ini"} {
			if matches, _ := filepath.Match(names, name); matches {
				return filepath.Join(dir, name)
			}
		}
	}
	return cfg.Path
}

// lines returns the settings as lines of a configuration file.
func (e *edit) lines() (lines []string) {
	section := ""
	for _, s := range e.settings {
		if s.section != section {
			section = s.section
			lines = append(lines, "", "["+section+"]")
		}
		lines = append(lines, s.key+" = "+s.value)
	}
	return lines[1:]
}

// appendLines appends lines after an empty line, with the line ending that text already has.
func appendLines(text string, lines []string) string {
	newline := "\n"
	if strings.Contains(text, "\r\n") {
		newline = "\r\n"
	}
	if text != "" {
		text = strings.TrimSuffix(text, newline) + newline + newline
	}
	return text + strings.Join(lines, newline) + newline
}

// preview describes the change for the confirmation prompt.
func (e *edit) preview() string {
	var b strings.Builder
	fmt.Fprintf(&b, "These lines are added to %s:\n\n", e.path)
	for _, line := range append(e.lines(), "") {
		fmt.Fprintln(&b, strings.TrimRight("    "+line, " "))
	}
	for _, s := range e.settings {
		if note := s.explain(); note != "" {
			fmt.Fprintln(&b, note)
		}
	}
	return b.String()
}

// write replaces the file atomically. It preserves the mode, and when run as root also the owner. A new file is
// readable for all users: it has no secret, and the daemon may run as another user.
func (e *edit) write() error {
	path, err := filepath.EvalSymlinks(e.path)
	if errors.Is(err, fs.ErrNotExist) {
		return disk.Replace(e.path, e.text, 0o644)
	}
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if os.Getuid() == 0 {
		return disk.Rewrite(path, e.text, info)
	}
	return disk.Replace(path, e.text, info.Mode().Perm())
}

func ownerOf(path string) (uid, gid int, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, 0, err
	}
	stat := info.Sys().(*syscall.Stat_t)
	return int(stat.Uid), int(stat.Gid), nil
}

func isTerminal(f *os.File) bool {
	_, err := unix.IoctlGetTermios(int(f.Fd()), unix.TCGETS)
	return err == nil
}

func readConfirmation(f *os.File) bool {
	// The end of input counts as "no".
	line, _ := bufio.NewReader(f).ReadString('\n')
	return strings.HasPrefix(strings.ToLower(strings.TrimSpace(line)), "y")
}
