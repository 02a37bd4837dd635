package child

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// Once is a command of an option outside the sections of programs. It runs without a shell.
type Once struct {
	Section, Option string
	Line            string   // the command line
	Env             []string // beside the environment of the daemon
	Dir             string   // where it runs, and where a relative path of the command begins; "" for the directory of the daemon
	User            string   // "" for the user of the daemon
	Stdin           *os.File // nil for an empty input
	Limit           time.Duration
	// Grace is the time between SIGTERM and SIGKILL for a command that is cut short. With 0, it gets SIGKILL alone.
	Grace time.Duration
	// Output gets the standard output and error as they come, if it is not nil. It must not keep data.
	Output func(data []byte)
}

// keptOutput is how much of the end of the output is kept, in bytes.
const keptOutput = 1024

// RunOnce runs a command to its end. An error says how it failed, with the last line of its output.
func (s *System) RunOnce(ctx context.Context, o Once) error {
	words, err := process.SplitCommand(o.Line)
	if err != nil || len(words) == 0 {
		return errors.New("it is no command")
	}
	if o.Dir != "" && strings.Contains(words[0], "/") && !filepath.IsAbs(words[0]) {
		words[0] = filepath.Join(o.Dir, words[0])
	}
	path, err := s.Lookup(words[0], filepath.SplitList(cmp.Or(os.Getenv("PATH"), process.DefaultPath)))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, o.Limit)
	defer cancel()
	var end []byte
	cmd := Command{
		Path:   path,
		Args:   words,
		Env:    os.Environ(),
		Dir:    o.Dir,
		UID:    -1,
		Umask:  -1,
		Stdin:  o.Stdin,
		Record: CommandRecord(o.Section, o.Option),
	}
	if o.User != "" {
		cmd.UID, err = ini.UID(o.User)
		if err != nil {
			return err
		}
		if u, err := user.LookupId(strconv.Itoa(cmd.UID)); err == nil { // tools such as pip and npm write to the home folder
			o.Env = append([]string{"HOME=" + u.HomeDir, "USER=" + u.Username, "LOGNAME=" + u.Username}, o.Env...)
		}
	}
	for _, variable := range o.Env {
		name, _, _ := strings.Cut(variable, "=")
		cmd.Env = append(slices.DeleteFunc(cmd.Env, func(other string) bool {
			return strings.HasPrefix(other, name+"=")
		}), variable)
	}
	err = runToEnd(ctx, s, cmd, o.Grace, func(data []byte) {
		if o.Output != nil {
			o.Output(data)
		}
		end = append(end, data...)
		end = slices.Delete(end, 0, max(0, len(end)-keptOutput))
	})
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("no end within %v", o.Limit)
	}
	end = bytes.TrimSpace(end)
	if err == nil || len(end) == 0 {
		return err
	}
	return fmt.Errorf("%w: %s", err, bytes.ToValidUTF8(end[bytes.LastIndexByte(end, '\n')+1:], []byte("?")))
}
