package supervisor

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/safepath"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// autoFile is the name of a log file for which the daemon finds one.
const autoFile = "AUTO"

// resolve returns the spec to run: with files in place of the log name AUTO, unless that output is printed.
func (s *Supervisor) resolve(configured *process.Spec) (*process.Spec, error) {
	if configured.Stdout.File != autoFile && configured.Stderr.File != autoFile {
		return configured, nil
	}
	spec := *configured
	for _, l := range []struct {
		*process.LogSpec
		channel string
	}{{LogSpec: &spec.Stdout, channel: "stdout"}, {LogSpec: &spec.Stderr, channel: "stderr"}} {
		if l.File != autoFile {
			continue
		}
		if s.print != nil {
			l.File = ""
			l.Printed = !spec.Listener || l.channel == "stderr" // its stdout is a protocol
			continue
		}
		var err error
		l.File, err = s.makeAutoLog(&spec, *l.LogSpec, l.channel)
		if err != nil {
			return nil,
				fmt.Errorf("create log of %s: %w; [supervisord] childlogdir= names another directory, and with print_output=true none is needed", spec.Name, err)
		}
		l.Auto = true
	}
	return &spec, nil
}

// autoLog creates the file that stands for AUTO: NAME-CHANNEL---IDENTIFIER-xxxxxx.log in dir, readable by its owner only. The caller closes it.
func autoLog(dir, name, channel, identifier string) (*os.File, error) {
	prefix := fmt.Sprintf("%s-%s---%s-", name, channel, identifier)
	if strings.Contains(prefix, "/") {
		return nil, fmt.Errorf("the file name %s*.log contains a slash", prefix)
	}
	for {
		path := filepath.Join(cmp.Or(dir, os.TempDir()), fmt.Sprintf("%s%d.log", prefix, rand.Uint32()))
		file, err := safepath.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
		if !errors.Is(err, fs.ErrExist) {
			return file, err
		}
	}
}

// makeAutoLog creates the file for a process, and returns its name. It does not wait for a disk that stands still.
func (s *Supervisor) makeAutoLog(spec *process.Spec, l process.LogSpec, channel string) (string, error) {
	type result struct {
		name string
		err  error
	}
	made := make(chan result, 1)
	folder := s.daemon.ChildLogDir
	go func() {
		file, err := autoLog(folder, spec.Name, channel, s.daemon.Identifier)
		if err != nil {
			made <- result{err: err}
			return
		}
		defer file.Close()
		l.File = file.Name()
		l.Auto = true
		child.LogAccess(spec.Name, &l, l.File, s.deps.Log.Logger).Give(file)
		made <- result{name: file.Name()}
	}()
	timer := time.NewTimer(patience)
	defer timer.Stop()
	select {
	case file := <-made:
		return file.name, file.err
	case <-timer.C:
		go func() {
			if file := <-made; file.err == nil {
				_ = safepath.Remove(file.name) // the next start of the daemon removes one that stays
			}
		}()
		return "", fmt.Errorf("%s: %w", folder, errStuck)
	}
}
