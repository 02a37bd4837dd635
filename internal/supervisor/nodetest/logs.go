package nodetest

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Logs are small, so that each story rotates them.
const (
	logBytes   = 150
	logBackups = 3
)

// logOptions have the stdout of a program go to a log of its own.
var logOptions = []string{
	"stdout_logfile=" + filesHere + "log-%(program_name)s-%(process_num)d",
	fmt.Sprint("stdout_logfile_maxbytes=", logBytes), fmt.Sprint("stdout_logfile_backups=", logBackups),
}

// WriteLog is the disk on which the logs are, which may be full or stand still. What it has taken must not get lost.
func (i *image) WriteLog(f *os.File, data []byte) (int, error) {
	h := i.node.host
	if err := i.pause(h.hung(f.Name())); err != nil {
		return 0, err
	}
	if h.disk.full.Load() {
		return 0, syscall.ENOSPC
	}
	h.mu.Lock() // an update may have another process write to the same file
	defer h.mu.Unlock()
	n, err := f.Write(data)
	h.files.logged[f.Name()] += string(data[:n])
	return n, err
}

// hangLogs has the logs of a program stand still for a while.
func (n *node) hangLogs(program string, pause time.Duration) {
	for number := range 5 {
		n.hang(n.logOf(program, number), pause)
	}
}

func (n *node) logOf(program string, number int) string {
	return fmt.Sprintf("%s/log-%s-%d", n.files.dir, program, number)
}

// flowing returns for how long the logs of a program have not stood still: its actor waits for them.
func (n *node) flowing(program string) time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	return max(0, time.Since(n.hangs[n.logOf(program, 0)]))
}

// chat has a program write a line now and then.
func (p *proc) chat() {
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
		p.say(line)
	}
	pause := time.Second
	if h.calm.Load() {
		pause = 20 * time.Second
	}
	time.AfterFunc(pause, p.chat)
}

// line is the last one of the process.
func (p *proc) line() string { return fmt.Sprintf("%s %d: %d\n", p.of.Process, p.pid, p.lines) }

// checkLogs checks that the logs have all that the disk has taken, less what rotation has removed.
func (n *node) checkLogs() {
	n.mu.Lock()
	logged := maps.Clone(n.files.logged)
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
		if !strings.HasSuffix(taken, text) || !full && text != taken {
			n.violate("%s has %q, and the disk has taken %q", filepath.Base(path), text,
				taken[max(0, len(taken)-2*len(text)-logBytes):])
		}
	}
}

// checkLogged checks that what a program has written is in its log.
func (n *node) checkLogged(info process.Info) {
	if info.PID == 0 || info.StdoutLog == "" {
		return
	}
	p := n.byPID(info.PID)
	n.mu.Lock()
	line := p.line()
	wrote := p.wrote
	taken := n.files.logged[info.StdoutLog]
	n.mu.Unlock()
	if p.chats && time.Since(wrote) > time.Second && !strings.Contains(taken, line) {
		n.violate("%s has written %q, which is not in its log", p, line)
	}
}
