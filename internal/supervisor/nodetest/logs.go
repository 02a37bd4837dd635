package nodetest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// The log size limit is small, so that every scenario rotates logs.
const (
	logBytes   = 150
	logBackups = 3
)

// logOptions are the options that give each process its own stdout log.
var logOptions = []string{
	"stdout_logfile=" + filesPlaceholder + "log-%(program_name)s-%(process_num)d",
	fmt.Sprint("stdout_logfile_maxbytes=", logBytes), fmt.Sprint("stdout_logfile_backups=", logBackups),
}

// WriteLog simulates a write to the log disk, which may be full or hang. It records the written data for
// checkLogs.
func (i *generation) WriteLog(f *os.File, data []byte) (int, error) {
	h := i.node.host
	if err := i.pause(h.hangRemaining(f.Name())); err != nil {
		return 0, err
	}
	if h.disk.full.Load() {
		return 0, syscall.ENOSPC
	}
	h.mu.Lock() // During an update, two processes may write to the same file.
	defer h.mu.Unlock()
	n, err := f.Write(data)
	h.files.logged[f.Name()] += string(data[:n])
	return n, err
}

// hangLogs makes writes to the logs of a program block for the given duration.
func (n *node) hangLogs(program string, pause time.Duration) {
	for number := range 5 {
		n.hang(n.logOf(program, number), pause)
	}
}

// clearLogs asks the daemon to empty the log of a program that has one process. If the daemon gives up waiting for the
// disk, the log must keep its content.
func (n *node) clearLogs(r *request) error {
	_, err := n.call(r, func(ctx context.Context, s *supervisor.Supervisor) ([]supervisor.Result, error) {
		err := s.ClearLogs(ctx, process.ParseNamespec(r.target))
		if !errors.Is(err, child.ErrUnresponsive) {
			path := n.logOf(r.target, 0)
			n.mu.Lock()
			defer n.mu.Unlock()
			n.files.cleared[path] = len(n.files.logged[path])
		}
		return nil, err
	})
	return err
}

func (n *node) logOf(program string, number int) string {
	return fmt.Sprintf("%s/log-%s-%d", n.files.dir, program, number)
}

// timeSinceLogHang returns the time since the logs of a program last hung. A hanging log also delays the
// program's actor.
func (n *node) timeSinceLogHang(program string) time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	return max(0, time.Since(n.hangs[n.logOf(program, 0)]))
}

// writePeriodically writes a line to stdout every second, or every 20 seconds after the fault phase.
func (p *proc) writePeriodically() {
	h := p.host
	h.mu.Lock()
	ended, paused := p.ended, p.paused
	if !ended && !paused {
		p.lines++
		p.wrote = time.Now()
	}
	line := p.line()
	h.mu.Unlock()
	if ended {
		return
	}
	if !paused {
		p.writeStdout(line)
	}
	pause := time.Second
	if h.faultsOff.Load() {
		pause = 20 * time.Second
	}
	time.AfterFunc(pause, p.writePeriodically)
}

// line returns the last line that the process has written.
func (p *proc) line() string { return fmt.Sprintf("%s %d: %d\n", p.namespec.Process, p.pid, p.lines) }

// checkLogs checks that the log files contain all data written to them, except for data that rotation or a
// user has deleted.
func (n *node) checkLogs() {
	n.mu.Lock()
	logged := maps.Clone(n.files.logged)
	cleared := maps.Clone(n.files.cleared)
	n.mu.Unlock()
	for path, taken := range logged {
		text, full := "", false
		for number := range logBackups + 1 {
			name := path
			if number > 0 {
				name = fmt.Sprint(path, ".", number)
			}
			data, err := os.ReadFile(name)
			text = string(data) + text
			full = err == nil && number == logBackups
		}
		if gone := cleared[path]; gone > 0 {
			taken = taken[gone:]
			text = text[max(0, len(text)-len(taken)):]
		}
		if !strings.HasSuffix(taken, text) || !full && text != taken {
			n.violate("%s has %q, and the disk has taken %q", filepath.Base(path), text,
				taken[max(0, len(taken)-2*len(text)-logBytes):])
		}
	}
}

// checkLogged checks that the last line that a program has written is in its log.
func (n *node) checkLogged(info process.Info) {
	if info.PID == 0 || info.StdoutLog == "" {
		return
	}
	p := n.byPID(info.PID)
	n.mu.Lock()
	line := p.line()
	wrote := p.wrote
	// The last line of a paused process may date from a time when the disk was full, and such output is lost.
	isWriting := p.chats && !p.paused
	taken := n.files.logged[info.StdoutLog]
	n.mu.Unlock()
	if isWriting && time.Since(wrote) > time.Second && !strings.Contains(taken, line) {
		n.violate("%s has written %q, which is not in its log", p, line)
	}
}
