package supervisor

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/safepath"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// autoFile is the log file name that asks the daemon to create a file with a unique name.
const autoFile = "AUTO"

// resolveAutoLogs returns the spec with each log name AUTO replaced by a newly created file. With print_output,
// such output is printed instead and no file is created. A replica that the node has held before gets its
// earlier files. The caller must hold mu.
func (s *Supervisor) resolveAutoLogs(configured *process.Spec) (*process.Spec, error) {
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
			// An event listener's stdout carries the listener protocol, so it is never printed.
			l.Printed = !spec.Listener || l.channel == "stderr"
			continue
		}
		key := replicaLogKey(&spec, l.channel)
		if path := s.replicaLogs[key]; path != "" && isReplica(&spec) {
			l.File = path
			l.Auto = true
			continue
		}
		var err error
		l.File, err = s.prepareAutoLog(&spec, *l.LogSpec, l.channel)
		if err != nil {
			return nil, fmt.Errorf("create log of %s: %w; [supervisord] childlogdir= names another directory, "+
				"and with print_output=true none is needed", spec.Name, err)
		}
		l.Auto = true
		if isReplica(&spec) {
			s.replicaLogs[key] = l.File
		}
	}
	return &spec, nil
}

// replicaLogKey returns the key of a log file in Supervisor.replicaLogs. It includes the file's owner, so that one
// user's file does not pass to another.
func replicaLogKey(spec *process.Spec, channel string) string {
	key := spec.Namespec().String() + " " + channel
	if owner := spec.Stdout.Owner; owner != nil { // Stdout and stderr always have the same owner.
		key += " " + strconv.Itoa(owner.UID)
	}
	return key
}

// createAutoLog creates the log file NAME-CHANNEL---IDENTIFIER-xxxxxx.log in dir, readable only by its owner.
// The caller must close the file.
func createAutoLog(dir, name, channel, identifier string) (*os.File, error) {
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

// prepareAutoLog creates an AUTO log file for a process, sets its permissions and returns its path. It fails
// after diskTimeout if the disk hangs.
func (s *Supervisor) prepareAutoLog(spec *process.Spec, l process.LogSpec, channel string) (string, error) {
	type result struct {
		name string
		err  error
	}
	made := make(chan result, 1)
	folder := s.daemon.ChildLogDir
	go func() {
		file, err := createAutoLog(folder, spec.Name, channel, s.daemon.Identifier)
		if err != nil {
			made <- result{err: err}
			return
		}
		defer file.Close()
		l.File = file.Name()
		l.Auto = true
		child.LogAccess(spec.Name, &l, l.File, s.deps.Log.Logger).Apply(file)
		made <- result{name: file.Name()}
	}()
	timer := time.NewTimer(diskTimeout)
	defer timer.Stop()
	select {
	case file := <-made:
		return file.name, file.err
	case <-timer.C:
		go func() {
			if file := <-made; file.err == nil {
				// If the removal fails, the next start of the daemon deletes the file.
				_ = safepath.Remove(file.name)
			}
		}()
		return "", fmt.Errorf("%s: %w", folder, errStuck)
	}
}
