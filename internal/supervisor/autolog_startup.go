package supervisor

import (
	"context"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// Supervisor deletes the AUTO logs of its earlier runs when it starts, unless nocleanup is set. This daemon does the
// same, but exempts the lasting logs, which their processes continue. The name of a lasting log has a tag for its daemon
// and its group, so no state file must list the logs, and daemons that share a folder keep their logs apart.

// hasLastingLogs reports whether the AUTO logs of a process outlast the daemon. A file of Supervisor can express none
// of the conditions.
func hasLastingLogs(daemon config.Supervisord, spec *process.Spec) bool {
	return daemon.Fleet || isReplica(spec) || spec.Schedule != ""
}

// lastingLogTag returns the part of a lasting log's name that follows the identifier.
func lastingLogTag(stateDir, group string) string { return tagOf(stateDir) + tagOf(group) }

func tagOf(text string) string { return fmt.Sprintf("%08x_", crc32.ChecksumIEEE([]byte(text))) }

// usableLastingLogDir returns the folder that takes the lasting logs in place of childlogdir, or "".
func usableLastingLogDir(daemon config.Supervisord) string {
	if daemon.LastingLogDir == "" || unix.Access(daemon.LastingLogDir, unix.R_OK|unix.W_OK|unix.X_OK) != nil {
		return ""
	}
	return daemon.LastingLogDir
}

// cleanupTimeout is how long the daemon's start waits for the review of old AUTO logs.
const cleanupTimeout = 5 * time.Second

// inheritAutoLogs finds the lasting logs of the processes in cfg, and deletes the other AUTO logs of earlier runs. It
// waits at most cleanupTimeout, so that a hanging disk does not block the daemon's start.
func (s *Supervisor) inheritAutoLogs(cfg *config.Config) {
	review := newLogReview(cfg, s.deps.StateDir, s.deps.Marks)
	if cfg.Supervisord.NoCleanup && !review.hasLastingLogs {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), cleanupTimeout)
	defer cancel()
	done := make(chan []error, 1)
	go func() { done <- review.run(ctx) }()
	var failed []error
	select {
	case failed = <-done:
		s.earlierLogs.inherited = review.paths
	case <-ctx.Done():
		failed = []error{fmt.Errorf("could not clear childlog dir: %s: %w", s.daemon.ChildLogDir, logfile.ErrDiskStuck)}
	}
	for _, err := range failed {
		s.deps.Log.Warn(err.Error())
	}
}

// A logReview decides what becomes of the AUTO logs of earlier runs.
type logReview struct {
	daemon   config.Supervisord
	stateDir string
	marks    *logfile.TimeIndex // marks may be nil.
	// plain has the processes without replicas, by name.
	plain     map[string][]*process.Spec
	templates []*config.ReplicaTemplate
	// hasLastingLogs is true if any process has lasting logs.
	hasLastingLogs bool
	// owners lists the daemon's user and the users of log_owner. By default, the daemons of all users share a folder.
	owners []int

	// automatic matches the files that Supervisor deletes. tagged matches the files of any daemon's lasting logs, and
	// captures the name of the log and the tags of daemon and group. parts captures the name of a log of this daemon's
	// identifier, its process and its channel.
	automatic, tagged, parts *regexp.Regexp

	// paths has the logs that processes continue, by autoLogKey. written says when each was written last.
	paths   map[string]string
	written map[string]time.Time
}

func newLogReview(cfg *config.Config, stateDir string, marks *logfile.TimeIndex) *logReview {
	identifier := regexp.QuoteMeta(cfg.Supervisord.Identifier)
	r := &logReview{
		daemon:    cfg.Supervisord,
		stateDir:  stateDir,
		marks:     marks,
		plain:     map[string][]*process.Spec{},
		templates: cfg.ReplicaTemplates(),
		owners:    []int{os.Geteuid()},
		automatic: regexp.MustCompile(`^.+?---` + identifier + `-\S+\.log`),
		tagged:    regexp.MustCompile(`^(.+---.+-([0-9a-f]{8}_)([0-9a-f]{8}_)[0-9a-f]+\.log)`),
		parts:     regexp.MustCompile(`^((.+)-(stdout|stderr)---` + identifier + `-\w+\.log)`),
		paths:     map[string]string{},
		written:   map[string]time.Time{},
	}
	for _, g := range cfg.Groups {
		for _, spec := range g.SpecsToCheck() {
			r.hasLastingLogs = r.hasLastingLogs || hasLastingLogs(r.daemon, spec)
			if !isReplica(spec) {
				r.plain[spec.Name] = append(r.plain[spec.Name], spec)
			}
			if owner := spec.Stdout.Owner; owner != nil { // Stdout and stderr always have the same owner.
				r.owners = append(r.owners, owner.UID)
			}
		}
	}
	return r
}

// run reviews the folders of the logs, and returns an error for each file that it could not remove.
func (r *logReview) run(ctx context.Context) []error {
	failed := r.reviewFolder(ctx, r.daemon.ChildLogDir, r.automatic)
	if dir := usableLastingLogDir(r.daemon); dir != "" { // Untagged logs in this folder belong to another daemon.
		failed = append(failed, r.reviewFolder(ctx, dir, r.tagged)...)
	}
	return failed
}

// reviewFolder keeps or removes each file whose name matches. It removes nothing if ctx ends before dir is listed,
// because the list may then include the logs of running programs.
func (r *logReview) reviewFolder(ctx context.Context, dir string, names *regexp.Regexp) (failed []error) {
	entries, err := os.ReadDir(dir)
	if err == nil {
		err = ctx.Err()
	}
	if err != nil {
		return []error{fmt.Errorf("could not clear childlog dir: %w", err)}
	}
	for _, e := range entries {
		if !names.MatchString(e.Name()) || r.isOfOtherDaemon(dir, e.Name()) {
			continue
		}
		file, err := e.Info()
		if err != nil || !slices.Contains(r.owners, ownerOf(file)) || r.keep(dir, file) || r.daemon.NoCleanup {
			continue
		}
		if err := safepath.Remove(filepath.Join(dir, e.Name())); err != nil {
			failed = append(failed, fmt.Errorf("could not clean up childlog: %w", err))
		}
	}
	return failed
}

// isOfOtherDaemon reports whether a file is a lasting log of another daemon. The marks of a log show that this daemon
// has written it, even if the state folder has moved since.
func (r *logReview) isOfOtherDaemon(dir, name string) bool {
	tags := r.tagged.FindStringSubmatch(name)
	return tags != nil && tags[2] != tagOf(r.stateDir) && len(r.marks.Read(filepath.Join(dir, tags[1]))) == 0
}

// keep reports whether a file is the lasting log of a configured process, or a rotated file of such a log. Of several
// logs of a stream, the process continues the one that was written last.
func (r *logReview) keep(dir string, file fs.FileInfo) bool {
	parts := r.parts.FindStringSubmatch(file.Name())
	if parts == nil {
		return false
	}
	path, name, channel := filepath.Join(dir, parts[1]), parts[2], parts[3]
	writers := r.findWriters(name, path)
	isLasting := func(spec *process.Spec) bool {
		return hasLastingLogs(r.daemon, spec) && mayOwnLog(file, spec.Stdout.Owner)
	}
	if !slices.ContainsFunc(writers, isLasting) {
		return false
	}
	// If processes of several groups may have written the log, none continues it, because their readers may differ.
	key := autoLogKey(process.Namespec{Group: writers[0].Group, Process: name}, channel, writers[0].Stdout.Owner)
	if len(writers) == 1 && file.ModTime().After(r.written[key]) {
		r.paths[key] = path
		r.written[key] = file.ModTime()
	}
	return true
}

// findWriters returns the configured processes that may have written a log. Any replica of a program counts, whatever
// the count is and wherever the replica runs, and its spec is that of the first replica.
func (r *logReview) findWriters(name, path string) []*process.Spec {
	writers := slices.Clone(r.plain[name])
	for _, t := range r.templates {
		if t.HasReplica(name) {
			writers = append(writers, t.First)
		}
	}
	if tags := r.tagged.FindStringSubmatch(filepath.Base(path)); tags != nil {
		return slices.DeleteFunc(writers, func(spec *process.Spec) bool { return tagOf(spec.Group) != tags[3] })
	}
	// The log began before its process had lasting logs, or comes from another daemon. Only this daemon's logs have marks.
	isLasting := func(spec *process.Spec) bool { return hasLastingLogs(r.daemon, spec) }
	if !slices.ContainsFunc(writers, isLasting) || r.marks != nil && len(r.marks.Read(path)) == 0 {
		return nil
	}
	return writers
}
