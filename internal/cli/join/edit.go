package join

import (
	"bufio"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/state/disk"
)

const section = "rpcinterface:supvisors"

// requiredOptions lists the keys that a node with certificates needs in [rpcinterface:supvisors], with the
// values to add if the user has not set them.
var requiredOptions = [][2]string{
	{"supervisor.rpcinterface_factory", "supvisors.plugin:make_supvisors_rpcinterface"},
	{"cluster_identity", "true"},
	{"synchro_options", "LIST,TIMEOUT"},
}

// edit is a pending change that adds lines to a configuration file.
type edit struct {
	path  string
	lines []string
	text  []byte // new content of the entire file
}

// newEdit returns the change that enables cluster_identity, or nil if it is already enabled. It checks that the
// daemon could load the changed configuration.
func newEdit(path string, cfg *config.Config, flags config.Flags) (*edit, error) {
	if cfg.Supvisors != nil && cfg.Supvisors.Identity {
		return nil, nil
	}
	doc, e := cfg.Document(), &edit{path: path}
	for _, o := range requiredOptions {
		if _, given := doc.Lookup(section, o[0]); !given || o[0] == "cluster_identity" {
			e.lines = append(e.lines, o[0]+" = "+o[1])
		}
	}
	if value, given := doc.Lookup(section, "cluster_identity"); given {
		return nil, fmt.Errorf("%s says cluster_identity = %s: take that line away first", value.Pos, value.Text)
	}
	// after is the line number after which the new lines are inserted. 0 means the end of the file.
	after := 0
	if doc.Has(section) {
		at := doc.Header(section)
		e.path = at.File
		after = at.Line
	}
	var err error
	e.path, err = filepath.EvalSymlinks(e.path)
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(e.path)
	if err != nil {
		return nil, err
	}
	e.text = e.insert(string(text), after)
	_, err = config.LoadWith(path, flags, func(file string) ([]byte, error) {
		if real, err := filepath.EvalSymlinks(file); err == nil && real == e.path {
			return e.text, nil
		}
		return os.ReadFile(file)
	})
	return e, err
}

func (e *edit) insert(text string, after int) []byte {
	lines := slices.Collect(strings.Lines(text))
	if len(lines) > 0 && !strings.HasSuffix(lines[len(lines)-1], "\n") {
		lines[len(lines)-1] += "\n"
	}
	added := strings.Join(e.lines, "\n") + "\n"
	if after == 0 {
		after = len(lines)
		added = "\n[" + section + "]\n" + added
	}
	if len(lines) > 0 && strings.HasSuffix(lines[0], "\r\n") {
		added = strings.ReplaceAll(added, "\n", "\r\n")
	}
	return []byte(strings.Join(slices.Insert(lines, after, added), ""))
}

// preview returns the added lines, formatted for the confirmation prompt.
func (e *edit) preview() string {
	return "    [" + section + "]\n    " + strings.Join(e.lines, "\n    ") + "\n"
}

// write replaces the file atomically. It preserves the mode, and when run as root also the owner.
func (e *edit) write() error {
	info, err := os.Stat(e.path)
	if err != nil {
		return err
	}
	if os.Getuid() == 0 {
		return disk.Rewrite(e.path, e.text, info)
	}
	return disk.Replace(e.path, e.text, info.Mode().Perm())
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
