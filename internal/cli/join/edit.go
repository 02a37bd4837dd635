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

// options are what a node with certificates needs in its section, and has where the user has said nothing else.
var options = [][2]string{
	{"supervisor.rpcinterface_factory", "supvisors.plugin:make_supvisors_rpcinterface"},
	{"cluster_identity", "true"},
	{"synchro_options", "LIST,TIMEOUT"},
}

// edit is a file of the configuration with some lines more.
type edit struct {
	path  string
	lines []string
	text  []byte // of the whole file
}

// newEdit returns what has the daemon go by its certificate, nil when it does so already. The result was read as the daemon will.
func newEdit(path string, cfg *config.Config, flags config.Flags) (*edit, error) {
	if cfg.Supvisors != nil && cfg.Supvisors.Identity {
		return nil, nil
	}
	doc, e := cfg.Document(), &edit{path: path}
	for _, o := range options {
		if _, given := doc.Lookup(section, o[0]); !given || o[0] == "cluster_identity" {
			e.lines = append(e.lines, o[0]+" = "+o[1])
		}
	}
	if value, given := doc.Lookup(section, "cluster_identity"); given {
		return nil, fmt.Errorf("%s says cluster_identity = %s: take that line away first", value.Pos, value.Text)
	}
	after := 0 // the line behind which they stand; 0 is the last one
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

// shown returns the lines as the user is to see them.
func (e *edit) shown() string {
	return "    [" + section + "]\n    " + strings.Join(e.lines, "\n    ") + "\n"
}

// write replaces the file in one go. Its owner and mode stay.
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

func saysYes(f *os.File) bool {
	line, _ := bufio.NewReader(f).ReadString('\n') // an end without an answer is none
	return strings.HasPrefix(strings.ToLower(strings.TrimSpace(line)), "y")
}
